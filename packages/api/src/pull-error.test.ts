import assert from 'node:assert/strict';
import { test } from 'node:test';
import { classifyPullError } from './pull-error.ts';

const TOKEN = 'failed to authorize: failed to fetch anonymous token:';

for (const [kind, message, image = 'web:1'] of [
  ['stalled', 'the download made no progress for 300 s'],
  ['stalled', 'cancel pulling image docker.io/library/web:1 because of no progress in 5m0s'],
  ['rate-limit', 'toomanyrequests: You have reached your unauthenticated pull rate limit'],
  ['rate-limit', `${TOKEN} unexpected status: 429 Too Many Requests`],
  ['certificate', `${TOKEN} x509: certificate signed by unknown authority`],
  ['dns', 'dial tcp: lookup timeout.example: no such host', 'timeout.example/web'],
  ['dns-timeout', 'dial tcp: lookup quay.io on 10.0.0.1:53: read udp 10.0.0.2:1->10.0.0.1:53: i/o timeout'],
  ['server', `${TOKEN} unexpected status: 503 Service Unavailable`],
  ['server', 'received unexpected HTTP status: 504 Gateway Timeout'],
  ['timeout', `${TOKEN} Get "https://auth.example/token": context deadline exceeded`],
  ['timeout', `${TOKEN} net/http: TLS handshake timeout`, 'timeout'],
  ['connection', 'dial tcp 192.0.2.1:443: connect: permission denied'],
  ['connection', 'Head "https://quay.io/v2/denied/manifests/1": EOF', 'quay.io/denied:1'],
  [
    'missing-or-private',
    'pull access denied for timeout, repository does not exist or may require',
    'timeout',
  ],
  ['unauthorized', `${TOKEN} unexpected status: 401 Unauthorized`],
  ['unauthorized', 'unexpected status from HEAD request to https://quay.io/v2/: 403 Forbidden'],
  ['unauthorized', 'no basic auth credentials'],
  ['platform', 'no match for platform in manifest: not found'],
  ['platform', 'no matching manifest for linux/amd64 in the manifest list entries'],
  ['not-found', 'docker.io/acme/timeout-demo:v9: not found', 'acme/timeout-demo:v9'],
  ['not-found', 'Failed to pull image "timeout": manifest for timeout:latest not found', 'timeout'],
  ['not-found', 'manifest for acme/web:timeout not found: manifest unknown', 'acme/web:timeout'],
  [undefined, 'no space left on device', '(web'],
] as const)
  test(`${kind ?? 'unknown'}: ${message}`, () => assert.equal(classifyPullError(image, message), kind));
