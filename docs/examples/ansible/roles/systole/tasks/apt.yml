- name: Fetch the repository's key
  ansible.builtin.get_url:
    url: "{{ systole_repository }}/systole.asc"
    dest: /etc/apt/keyrings/systole.asc
    mode: "0644"
  when: systole_repository | length > 0

- name: Add the repository
  ansible.builtin.copy:
    content: "deb [signed-by=/etc/apt/keyrings/systole.asc] {{ systole_repository }}/apt ./\n"
    dest: /etc/apt/sources.list.d/systole.list
    mode: "0644"
  when: systole_repository | length > 0
  register: systole_source

- name: Install Systole, and MariaDB on the servers
  ansible.builtin.apt:
    name: systole
    install_recommends: "{{ not systole_is_witness }}"
    update_cache: "{{ systole_source is changed }}"
