import assert from 'node:assert/strict';
import { test } from 'node:test';
import { credentialsFor, parseDockerConfig } from './credentials.ts';

test('pull secret entries are matched most specific first, with wildcards and in both Docker config formats', () => {
  const login = (username: string) => ({ auth: Buffer.from(`${username}:p:w`).toString('base64') });
  const file = (auths: Record<string, unknown>) => parseDockerConfig(Buffer.from(JSON.stringify({ auths })));
  const names = (image: string, ...configs: ReturnType<typeof file>[]) =>
    credentialsFor(
      image,
      configs.map((auths) => ({ uid: 'u', auths })),
    ).map(({ credentials }) => credentials.username);
  const hub = file({ 'https://index.docker.io/v1/': login('me') });
  assert.deepEqual(credentialsFor('nginx', [{ uid: 'u', auths: hub }]), [
    { uid: 'u', credentials: { username: 'me', password: 'p:w' } },
  ]);
  assert.deepEqual(names('quay.io/x', hub), []);
  const organisations = file({
    'ghcr.io': login('any'),
    'ghcr.io/org-a': login('a'),
    'ghcr.io/org-b': login('b'),
  });
  assert.deepEqual(names('ghcr.io/org-b/app:1', organisations), ['b', 'any']);
  const pattern = file({ '*.corp.example': login('corp'), 'r.corp.example:5000': login('port') });
  assert.deepEqual(names('r.corp.example/app', pattern), ['corp']);
  assert.deepEqual(names('r.corp.example:5000/app', pattern), ['port']);
  assert.deepEqual(names('a.r.corp.example/app', pattern), []);
  assert.deepEqual(
    names('quay.io/x', parseDockerConfig(Buffer.from(JSON.stringify({ 'quay.io': login('old') })))),
    ['old'],
  );
});
