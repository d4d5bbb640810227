# The guides as a searchable site: `mkdocs serve`, or `mkdocs build`. It loads nothing from other sites.
site_name: Systole
site_dir: build/site
use_directory_urls: false
strict: true
theme:
  name: readthedocs
  highlightjs: false
markdown_extensions:
  - footnotes
nav:
  - Overview: index.md
  - Tutorial:
      - Quick start: quick-start.md
  - How-to guides:
      - Applications: applications.md
      - Everyday commands: everyday-commands.md
      - Recovery: recovery.md
      - Backups: backups.md
      - Changing a running cluster: changing-a-cluster.md
      - Unattended setup: unattended.md
      - Clouds and rented servers: clouds.md
      - Automatic updates and reboots: automatic-updates.md
      - Upgrading: upgrading.md
      - Move an old server in: moving-in.md
      - Keep a copy at another site: remote-copy.md
      - Other readers of the binary log: binary-log-readers.md
      - Fencing: fencing.md
      - Alerts: alerts.md
      - The web page and metrics: web.md
      - Read-only clients: readers.md
      - Firewalls, SELinux and AppArmor: firewalls-and-selinux.md
      - Agents without a cluster: standalone.md
      - From Heartbeat: from-heartbeat.md
      - From Pacemaker's shell agents: from-shell-agents.md
      - From MySQL 8.0 under Pacemaker: from-mysql-8.0.md
      - Growing into Pacemaker: growing-into-pacemaker.md
  - Recipes:
      - Recipes for other services: recipes.md
      - A web server on a shared disk: recipe-web-server.md
      - PostgreSQL: recipe-postgresql.md
      - Redis: recipe-redis.md
      - HAProxy in front of two backends: recipe-haproxy.md
      - A virtual machine: recipe-virtual-machine.md
  - Reference:
      - Platforms: platforms.md
      - Resource agents: agents.md
      - IP addresses: ipaddr.md
      - Databases: mysql.md
      - Systole with MySQL: on-mysql.md
      - Configuring a database: mysql-configuration.md
      - The servers' settings: server-settings.md
      - Watching replication: mysql-replication.md
      - crmsh, pcs and Pacemaker's tools: front-ends.md
      - Other resources than databases: other-resources.md
      - Options of the CIB: cib-options.md
      - Glossary: glossary.md
  - Explanation:
      - What Systole guarantees: safety.md
      - Security: security.md
      - Two owners under test: guarantees.md
      - Lost writes under test: lossless-results.md
      - Pacemaker's scheduler cases: conformance.md
      - Benchmarks: benchmarks.md
  - For developers:
      - Architecture: ARCHITECTURE.md
      - The database controller: database-controller.md
      - Building and packaging: building.md
      - Results of all tests: full-tests.md
      - Releasing: releasing.md
