<?php
// Opens a connection for one request. ATTR_TIMEOUT limits only the wait for the TCP connection, so PDO needs timeouts.ini, too.
function connect(string $address, string $user, string $password, string $database): PDO
{
    return new PDO("mysql:host=$address;dbname=$database", $user, $password, [PDO::ATTR_TIMEOUT => 10]);
}
