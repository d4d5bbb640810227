<?php
// Opens a connection for one request. The timeouts are in seconds.
function connect(string $address, string $user, string $password, string $database): mysqli
{
    $db = mysqli_init();
    $db->options(MYSQLI_OPT_CONNECT_TIMEOUT, 10);
    $db->options(MYSQLI_OPT_READ_TIMEOUT, 10);  // longer than your slowest statement
    $db->real_connect($address, $user, $password, $database);
    return $db;
}
