storage: /data/storage
auth: { htpasswd: { file: /data/htpasswd } }
uplinks: {}
packages:
  '**': { access: $all, publish: $authenticated, unpublish: $authenticated }
log: { type: stdout, format: pretty, level: warn }
