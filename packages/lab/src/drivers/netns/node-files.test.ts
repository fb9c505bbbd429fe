import assert from 'node:assert/strict';
import { lstatSync, realpathSync } from 'node:fs';
import { test } from 'node:test';
import { storedFiles } from './node-files.ts';

const hasLink = lstatSync('/lib', { throwIfNoEntry: false })?.isSymbolicLink() === true;

test("DATA-1 a stopped node's mounts of the host include their real paths", {
  skip: !hasLink && '/lib is not a link',
}, () => {
  assert.ok(storedFiles('/data', ['/lib/shop']).hostMounts.includes(`${realpathSync('/lib')}/shop`));
});
