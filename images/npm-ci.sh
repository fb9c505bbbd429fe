#!/bin/sh
# Runs "npm ci" with the given flags. It first sends a single request, because "npm ci" hangs instead of
# failing if a proxy rejects its connections (npm/cli#9386).
if ! output=$(npm view --no-update-notifier yaml name 2>&1); then
  # A 404 comes from the registry, so the connection works.
  case $output in
    *E404*) ;;
    *SELF_SIGNED_CERT* | *UNABLE_TO_GET_ISSUER_CERT* | *UNABLE_TO_VERIFY_LEAF_SIGNATURE*)
      printf '%s\n' "$output" "error: the certificate of npm's registry is not trusted; copy your network's CA certificate to images/certs/ (docs/image.md)" >&2
      exit 1 ;;
    *)
      printf '%s\n' "$output" "error: cannot reach npm's registry; check the proxy and its password (docs/image.md)" >&2
      exit 1 ;;
  esac
fi
exec npm ci --ignore-scripts --no-audit --no-fund "$@"
