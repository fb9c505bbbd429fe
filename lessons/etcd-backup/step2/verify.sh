#!/bin/bash
. /opt/lesson/check.sh

db=/var/lib/etcd-restored/member/snap/db
[ -d /var/lib/etcd-restored ] || fail "The directory /var/lib/etcd-restored does not exist yet."
[ -f $db ] || fail "/var/lib/etcd-restored is not a data directory that etcdutl has created."
# Run etcdutl on a copy, because it locks the file that it reads.
copy=$(mktemp) && cp $db "$copy"
revision=$(etcdutl snapshot status "$copy" -w json 2>/dev/null | jq .revision)
rm -f "$copy"
((${revision:-0} >= 1000000000)) || fail "The revision was not moved ahead. Delete the directory, and restore with all three flags."
case $(answer_words | head -n 1) in
  no | n) echo "The restored data is in its directory, but etcd is not using it." ;;
  "") fail "The file answer does not contain yes or no yet." ;;
  *) fail "Look again: kubectl get secret shop-key" ;;
esac
