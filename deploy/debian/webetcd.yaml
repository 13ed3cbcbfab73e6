# Settings of the service webetcd, by the names of its flags: `webetcd --help` shows them all. Flags and variables do not count beside this file.
# After a change: systemctl restart webetcd
# That command waits for a quorum, so add --no-block while the other members do not run yet.
name: default
data-dir: /var/lib/webetcd/data

# What the dashboard and notifications call this cluster, the same on all members:
# cluster-name: production
# cluster-color: red

# Who does what, a line of JSON each:
# audit-log: /var/log/webetcd/audit.log

# A node listens on localhost. For other machines, it needs this one's address, a certificate, and a password for the user root.
# The password turns authentication on, so every client then needs a login. The group webetcd must be able to read the files.
# listen-client-urls: https://0.0.0.0:2379
# advertise-client-urls: https://etcd1.example.org:2379
# root-password-file: /etc/webetcd/root.password
# client-transport-security:
#   cert-file: /etc/webetcd/server.pem
#   key-file: /etc/webetcd/server.key
