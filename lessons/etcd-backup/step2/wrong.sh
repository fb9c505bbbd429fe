#!/bin/bash
# Without --bump-revision, etcd's revision goes backwards after the restore.
etcdutl snapshot restore backup.db --data-dir /var/lib/etcd-restored
echo no > answer
