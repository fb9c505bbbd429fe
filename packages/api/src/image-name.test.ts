import assert from 'node:assert/strict';
import { test } from 'node:test';
import { normalizeImage, parseImageName } from './image-name.ts';

for (const [image, parts, full] of [
  ['nginx', ['docker.io', 'library/nginx'], 'docker.io/library/nginx:latest'],
  ['nginx:1.2', ['docker.io', 'library/nginx', '1.2'], 'docker.io/library/nginx:1.2'],
  ['docker.io/nginx', ['docker.io', 'library/nginx'], 'docker.io/library/nginx:latest'],
  ['index.docker.io/nginx', ['docker.io', 'library/nginx'], 'docker.io/library/nginx:latest'],
  ['team/app:RC1', ['docker.io', 'team/app', 'RC1'], 'docker.io/team/app:RC1'],
  ['my.app', ['docker.io', 'library/my.app'], 'docker.io/library/my.app:latest'],
  ['localhost:5000', ['docker.io', 'library/localhost', '5000'], 'docker.io/library/localhost:5000'],
  ['Team/app', ['Team', 'app'], 'Team/app:latest'],
  ['localhost/app', ['localhost', 'app'], 'localhost/app:latest'],
  ['host:5000/a/b', ['host:5000', 'a/b'], 'host:5000/a/b:latest'],
  ['[fd00::1]:5000/app:1', ['[fd00::1]:5000', 'app', '1'], '[fd00::1]:5000/app:1'],
  ['quay.io/app@sha256:1', ['quay.io', 'app', undefined, 'sha256:1'], 'quay.io/app@sha256:1'],
  ['app:1@sha256:1', ['docker.io', 'library/app', '1', 'sha256:1'], 'docker.io/library/app:1@sha256:1'],
] as const)
  test(`${image} means ${full}`, () => {
    const [registry, path, tag, digest] = parts;
    assert.deepEqual(parseImageName(image), { registry, path, tag, digest });
    assert.equal(normalizeImage(image), full);
  });
