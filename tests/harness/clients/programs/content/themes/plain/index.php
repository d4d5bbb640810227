<?php
// SPDX-License-Identifier: GPL-2.0-or-later
// A theme that needs little processor time.
while (have_posts()) {
    the_post();
    the_title('<h1>', '</h1>');
    the_content();
}
wp_list_pages();
wp_get_archives();
