# ansible-playbook --inventory inventory.ini site.yml --extra-vars systole_database=192.0.2.100/24
- name: Make a Systole pair with a witness
  hosts: systole_servers:systole_witness
  become: true
  any_errors_fatal: true
  roles:
    - systole
