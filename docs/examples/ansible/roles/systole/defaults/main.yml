# The clients' address, as in 192.0.2.100/24, or "none". Required.
systole_database: ""

systole_name: systole

# The URL of a published release, with apt/, dnf/ and systole.asc. Leave it empty if the machines know a repository already.
systole_repository: ""

# What `systole config set` shall set, as in {deadtime: 2000, db.durability: lossless}.
systole_settings: {}

# Set this for a host that has several addresses, if the cluster shall use another one than it would choose.
systole_address: ""

systole_first: "{{ groups.systole_servers | first }}"
systole_is_witness: "{{ 'systole_witness' in group_names }}"
