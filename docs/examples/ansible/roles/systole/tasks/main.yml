- name: Install the packages
  ansible.builtin.include_tasks:
    file: "{{ 'apt' if ansible_facts.pkg_mgr == 'apt' else 'dnf' }}.yml"

- name: Create the cluster and hand the database over to it
  ansible.builtin.command:
    argv: "{{ ['systole', 'init', '--json', '--name', systole_name, '--database', systole_database]
              + (['--address', systole_address] if systole_address else []) }}"
  when: inventory_hostname == systole_first
  register: systole_init
  changed_when: systole_init.rc == 0 and (systole_init.stdout | from_json).result == 'changed'
  no_log: true  # because of the tokens
  failed_when: false

- name: Say why the cluster was not created
  ansible.builtin.fail:
    msg: "{{ systole_init.stderr | default(systole_init.msg, true) | regex_replace('systole join .*', 'systole join …') }}"
  when: systole_init is not skipped and systole_init.rc | default(1) != 0

- name: Join the cluster
  vars:
    tokens: "{{ hostvars[systole_first].systole_init.stdout | from_json }}"
  ansible.builtin.command:
    argv: "{{ ['systole', 'join', '--json', '-'] + (['--witness'] if systole_is_witness else [])
              + (['--address', systole_address] if systole_address else []) }}"
    stdin: "{{ tokens.join_witness if systole_is_witness else tokens.join }}"
  when: inventory_hostname != systole_first and not ansible_check_mode
  register: systole_join
  changed_when: systole_join.rc == 0 and (systole_join.stdout | from_json).result == 'changed'
  no_log: true  # because of the tokens
  failed_when: false

- name: Say why this machine has not joined
  ansible.builtin.fail:
    msg: "{{ systole_join.stderr | default(systole_join.msg, true) | regex_replace('systole join .*', 'systole join …') }}"
  when: systole_join is not skipped and systole_join.rc | default(1) != 0

- name: Apply the settings
  ansible.builtin.command:
    argv: "{{ ['systole', 'config', 'set', '--json', '--yes'] + systole_settings.items() | map('join', '=') | list }}"
  when: inventory_hostname == systole_first and systole_settings | length > 0
  register: systole_set
  changed_when: systole_set.rc == 0 and (systole_set.stdout | from_json).result == 'changed'
