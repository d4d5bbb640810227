- name: Add the repository
  ansible.builtin.yum_repository:
    name: systole
    description: Systole
    baseurl: "{{ systole_repository }}/dnf"
    gpgkey: "{{ systole_repository }}/systole.asc"
    gpgcheck: true
    repo_gpgcheck: true
  when: systole_repository | length > 0

- name: Install Systole, and MariaDB on the servers
  ansible.builtin.dnf:
    name: "{{ ['systole'] + ([] if systole_is_witness else ['mariadb-server', 'mariadb-backup']) }}"
    install_weak_deps: "{{ not systole_is_witness }}"
