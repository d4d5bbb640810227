<?php
// SPDX-License-Identifier: GPL-2.0-or-later
// The configuration of Debian's WordPress.
define('DB_HOST', getenv('ADDRESS'));
define('DB_NAME', 'shop');
define('DB_USER', 'app');
define('DB_PASSWORD', 'app');
define('WP_CONTENT_DIR', getenv('FOLDER') . '/content');
define('WP_DEFAULT_THEME', 'plain');
define('DISABLE_WP_CRON', true);

require_once ABSPATH . 'wp-includes/plugin.php';
add_filter('pre_http_request', fn() => new WP_Error('offline'));
add_filter('pre_wp_mail', '__return_true');
add_filter('comment_flood_filter', '__return_false', 99);  // all visitors have the same address

// WordPress uses autocommit, so the INSERT of a comment is its commit.
header('X-Step: connect');
add_filter('query', function ($statement) {
    static $step = 'read';
    if (str_starts_with($statement, 'INSERT INTO `wp_comments`')) $step = 'commit';
    if (did_action('wp_insert_comment')) $step = 'confirm';
    if (!headers_sent()) header("X-Step: $step");
    return $statement;
});
