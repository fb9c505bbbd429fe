import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TokenFile } from './token-file.ts';

test('a token file is parsed as CSV, with doubled quotes as escapes', async () => {
  const file = new TokenFile('a,"al""ice",1,"x,y"\r\n# note\n\nb,bob,2\n');
  const users = await Promise.all(['a', 'b', 'c'].map((token) => file.authenticate(token)));
  assert.deepEqual(
    users.map((found) => found?.user),
    [{ name: 'al"ice', uid: '1', groups: ['x', 'y'] }, { name: 'bob', uid: '2', groups: [] }, undefined],
  );
  assert.throws(() => new TokenFile('a,"alice,1\n'), /Quote Not Closed.* line 1/);
  assert.throws(() => new TokenFile('\na,b\n'), /line 2: expected token,user,uid/);
});
