<?php
// SPDX-License-Identifier: GPL-2.0-or-later
// Stores an order, with a connection for each request. applications.py describes the request and the answer.
[$driver, $tag, $address] = [basename($_GET['driver']), (int) $_GET['tag'], getenv('ADDRESS')];

function think_before(string $step): void
{
    usleep(10000 + $GLOBALS['tag'] % 11 * 1000);
    header("X-Step: $step");
}

try {
    header('X-Step: connect');
    if (getenv('SETTINGS') == 'guide') {
        require "guide/$driver.php";
        $db = connect($address, 'app', 'app', 'shop');
    } elseif ($driver == 'pdo') {
        $db = new PDO("mysql:host=$address;dbname=shop", 'app', 'app');
    } else {
        $db = new mysqli($address, 'app', 'app', 'shop');
    }
    header('X-Step: read');
    $db->query("SELECT sold, SLEEP(IF(id % 5, 0, 0.2)) FROM stock WHERE id = $tag % 500");
    think_before('insert');
    $driver == 'pdo' ? $db->beginTransaction() : $db->begin_transaction();
    $db->prepare('INSERT INTO orders (tag) VALUES (?)')->execute([$tag]);
    think_before('update');
    $db->query("UPDATE stock SET sold = sold + 1 WHERE id = $tag % 500");
    think_before('commit');
    $db->commit() or throw new Exception('commit() returned false');
    think_before('confirm');
    $db->query("SELECT id FROM orders WHERE tag = $tag");
} catch (Exception $error) {
    http_response_code(500);
    echo get_class($error), " {$error->getCode()}: {$error->getMessage()}";
}
