import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const ATTACHMENTS: Place = ['storage.k8s.io', 'volumeattachments'];

test('a valid VolumeAttachment is accepted', () => {
  assert.equal(
    problems(ATTACHMENTS, {
      spec: { attacher: 'd.example.com', nodeName: 'n', source: { persistentVolumeName: 'pv' } },
    }),
    '',
  );
});

test('an invalid VolumeAttachment is rejected with the reason', () => {
  assert.match(
    problems(ATTACHMENTS, { spec: { attacher: 'a', nodeName: 'n', source: {} } }),
    /must specify exactly one of inlineVolumeSpec and persistentVolumeName/,
  );
});
