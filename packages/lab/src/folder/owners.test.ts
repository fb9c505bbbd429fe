import assert from 'node:assert/strict';
import { chownSync, lstatSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { suite, test, type TestContext } from 'node:test';
import { giveToOwnerOf } from './owners.ts';

const [USER, OTHER] = [61_001, 61_002];

suite("ownership of a lab's files", {
  skip: process.getuid?.() !== 0 && 'changing owners needs root',
}, () => {
  function prepare(t: TestContext) {
    const top = mkdtempSync(join(tmpdir(), 'kubelab-owners-'));
    t.after(() => rmSync(top, { recursive: true }));
    const [model, outside, lab] = [join(top, 'model'), join(top, 'outside'), join(top, 'lab')];
    mkdirSync(join(lab, 'blobs'), { recursive: true });
    mkdirSync(outside);
    for (const file of [model, join(outside, 'file'), join(lab, 'blobs/one')]) writeFileSync(file, '');
    symlinkSync(outside, join(lab, 'link'));
    chownSync(model, USER, USER);
    chownSync(top, OTHER, OTHER);
    return { model, outside, lab };
  }

  test('changes the owner of everything in the folder to the user, without following symlinks', async (t) => {
    const { model, outside, lab } = prepare(t);
    assert.equal(await giveToOwnerOf(model, lab), undefined);
    for (const path of ['.', 'blobs', 'blobs/one', 'link'])
      assert.equal(lstatSync(join(lab, path)).uid, USER, path);
    for (const path of ['.', 'file']) assert.equal(lstatSync(join(outside, path)).uid, 0, path);
  });

  test('reports a folder whose owner cannot be changed, but does not fail', async (t) => {
    const { model, lab } = prepare(t);
    // Simulate a virtual machine's shared folder, where chown fails even for root. Running as a non-root user
    // causes the same error.
    process.seteuid?.(OTHER);
    const refusal = await giveToOwnerOf(model, lab).finally(() => process.seteuid?.(0));
    assert.match(refusal ?? '', /^EPERM/);
    assert.equal(lstatSync(lab).uid, 0);
  });
});
