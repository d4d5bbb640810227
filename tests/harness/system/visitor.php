<?php
// SPDX-License-Identifier: GPL-2.0-or-later
// usage: php visitor.php ADDRESS FILE
// Stores orders, each with a new connection of mysqli or PDO, and appends "NUMBER SECONDS stored" or the error to FILE.
[, $address, $file] = $argv;
ini_set('mysqlnd.net_read_timeout', '30');
for ($number = 1;; ++$number, usleep(50000)) {
    $begun = microtime(true);
    try {
        $db = $number % 2 ? new PDO("mysql:host=$address", 'shop', 'shop') : new mysqli($address, 'shop', 'shop');
        $db->query("INSERT INTO shop.orders (number) VALUES ($number)");
        $result = 'stored';
    } catch (Exception $error) {
        $result = date('H:i:s ') . $error->getMessage();
    }
    $db = null;
    file_put_contents($file, sprintf("%d %.2f %s\n", $number, microtime(true) - $begun, $result), FILE_APPEND);
}
