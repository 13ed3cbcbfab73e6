restore: {from: /backups/first.db.enc}
backup: {schedule: 6h, existingClaim: backups, keySecret: backup-key}
tls:
  peer: {existingSecret: own-peer}
  certManager: {enabled: true, clientIssuerRef: {kind: ClusterIssuer, name: internal}}
