import assert from 'node:assert/strict';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { textOf } from '@kubelab/ui-common/lesson';
import * as fc from 'fast-check';
import { elementsOf } from './core/markdown.ts';
import { NO_PROGRESS, type Progress, REPORTS, withStep } from './core/progress.ts';
import { type Driver, riskNotice } from './core/risks.ts';
import { type Page, parseScenario, stepsOf } from './core/scenario.ts';
import {
  followingFolder,
  foldersNamed,
  lessonFolders,
  readAssets,
  readLesson,
  readLessonFile,
} from './lesson.ts';
import { readPageText } from './page-text.ts';
import { addTrusted, changeProgress, progressFile, readProgress } from './records.ts';
import { endsByItself } from './stage.ts';
import { needsConsent, noticeFor } from './trust.ts';
import { reportOf } from './view.ts';

fc.configureGlobal({ seed: 28 });

const top = realpathSync(mkdtempSync(join(tmpdir(), 'kubelab-lessons-')));
process.env.KUBELAB_HOME = join(top, 'home');
after(() => rmSync(top, { recursive: true }));

/** Writes the files into a new folder, and returns the path of its `course` subfolder. */
function write(files: Readonly<Record<string, string | Buffer | object>>): string {
  const folder = mkdtempSync(join(top, 'case-'));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(
      join(folder, name),
      typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content),
    );
  }
  return join(folder, 'course');
}

test('lessons are ordered by structure.json, or by name without one', () => {
  const lessons = { 'course/a/index.json': {}, 'course/b/index.json': {}, 'course/c/d/index.json': {} };
  const names = (folder: string) => lessonFolders(folder).map((each) => basename(each));
  assert.deepEqual(names(write(lessons)), ['a', 'b', 'd']);
  const course = write({
    ...lessons,
    'course/structure.json': { items: [{ path: 'b' }, { path: 'a' }, { path: '.' }] },
  });
  assert.deepEqual(names(course), ['b', 'a']);
  assert.equal(followingFolder(readLesson(join(course, 'b'))), join(course, 'a'));
  assert.throws(() => foldersNamed(join(course, 'c/e')), /no lesson or folder named/);
});

test('files with a byte-order mark or CRLF are read like plain UTF-8', () => {
  const index = '\ufeff{"title":"Ü","details":{"assets":{"host01":[{"file":"a.sh"}]}}}';
  const script = '\ufeff#!/bin/sh\r\ntrue\r\n';
  const lesson = readLesson(
    write({ 'course/index.json': index, 'course/v.sh': script, 'course/assets/a.sh': script }),
  );
  assert.equal(lesson.title, 'Ü');
  assert.equal(readLessonFile(lesson, 'v.sh'), '#!/bin/sh\ntrue\n');
  assert.equal(readAssets(lesson).files[0]?.bytes.toString(), '#!/bin/sh\ntrue\n');
});

test('for any invalid index.json, the error message names the file and the field', async () => {
  const course = write({ 'course/index.json': { details: { steps: [{}, { verify: 7 }] } } });
  assert.throws(() => readLesson(course), /index\.json: details\.steps\[1\]\.verify is not a string/);
  const value = fc.jsonValue({ maxDepth: 2 });
  await fc.assert(
    fc.property(fc.record({ intro: value, steps: value, assets: value }, { requiredKeys: [] }), (details) => {
      try {
        assert.ok(parseScenario(JSON.stringify({ details }), 'x').pages.length >= 2);
      } catch (error) {
        assert.match(String(error), /^Error: details\..* is (not|missing)/s);
      }
    }),
  );
});

test("backend.imageid selects Killercoda's one-node or two-node cluster, or no cluster", () => {
  const images = [
    'kubernetes-kubeadm-1node-4GB',
    'kubernetes-kubeadm-2nodes',
    'kubernetes-cluster:1.21',
    'ubuntu',
    undefined,
  ];
  assert.deepEqual(
    images.map((imageid) => parseScenario(JSON.stringify({ backend: { imageid } }), '').cluster),
    ['1node', '2nodes', '2nodes', undefined, undefined],
  );
});

test('assets keep their relative paths under the target folder, and get the requested file mode', () => {
  const host01 = [
    { file: '**/*.yaml', target: '~/' },
    { file: '../../shared/run', target: '/opt/x', chmod: '+x' },
    { file: 'none' },
  ];
  const course = write({
    'course/structure.json': {},
    'course/shared/run': '',
    'course/a/index.json': { details: { assets: { host01, host02: [{ file: 'b', chmod: '600' }] } } },
    'course/a/assets/app/web.yaml': '',
    'course/a/assets/b': '',
  });
  const { files, missing } = readAssets(readLesson(join(course, 'a')));
  assert.deepEqual(
    files.map(({ nodeIndex, path, mode }) => [nodeIndex, path, mode]),
    [
      [0, '/root/app/web.yaml', 0o644],
      [0, '/opt/x/run', 0o755],
      [1, '/root/b', 0o600],
    ],
  );
  assert.deepEqual(missing, ['none']);
});

test('if a lesson lists no assets, its manifests and scripts are copied to ~/assets', () => {
  const placed = (files: Record<string, string>) => {
    const found = readAssets(readLesson(write({ 'course/index.json': { title: 'x' }, ...files })));
    return [found.files.map(({ path }) => path), found.missing];
  };
  assert.deepEqual(placed({ 'course/assets/a/web.yaml': '', 'course/assets/logo.png': '' }), [
    ['/root/assets/a/web.yaml'],
    [],
  ]);
  assert.deepEqual(placed({}), [[], []]);
});

test('LEARN-4 a script or an asset outside the lesson is rejected, even through a symbolic link', () => {
  const course = write({
    secret: 'x',
    'course/index.json': { details: { assets: { host01: [{ file: '../../secret' }] } } },
  });
  symlinkSync('../secret', join(course, 'link'));
  const lesson = readLesson(course);
  assert.throws(() => readAssets(lesson), /outside the lesson/);
  for (const name of ['../secret', 'link'])
    assert.throws(() => readLessonFile(lesson, name), /outside the lesson/);
});

test('a hidden asset is copied only if it is listed by name and resolves to a file in the assets folder', () => {
  const placed = (file: string) => {
    const course = write({
      'course/index.json': { details: { assets: { host01: [{ file }] } } },
      'course/.env': 'secret',
      'course/assets/.vimrc': '',
      'course/assets/.config/app/a.yaml': '',
      'course/assets/plain': '',
    });
    symlinkSync('../.env', join(course, 'assets/.env'));
    return readAssets(readLesson(course)).files.map(({ path }) => path);
  };
  assert.deepEqual(['.vimrc', './.vimrc', '.config/app/a.yaml', '.config/**/*', '*'].flatMap(placed), [
    '/root/.vimrc',
    '/root/.vimrc',
    '/root/.config/app/a.yaml',
    '/root/.config/app/a.yaml',
    '/root/plain',
  ]);
  for (const file of ['.env', '../.env', '.v*']) assert.throws(() => placed(file), /is a hidden file/);
});

test('consent to run a lesson is stored per resolved path and driver, and built-in lessons need no consent', () => {
  const course = write({ 'course/a/index.json': {}, 'course/b/index.json': {} });
  symlinkSync('a', join(course, 'link'));
  const asked = (driver: Driver) =>
    ['a', 'link', 'b'].map((name) => needsConsent(readLesson(join(course, name)), driver));
  assert.deepEqual(asked('netns'), [true, true, true]);
  addTrusted(readLesson(join(course, 'link')).folder, 'netns');
  assert.deepEqual(
    [asked('netns'), asked('docker')],
    [
      [false, false, true],
      [true, true, true],
    ],
  );
  assert.ok(!lessonFolders().some((folder) => needsConsent(readLesson(folder), 'netns')));
});

test("the consent prompt lists the privileged pods and host paths in a lesson's scripts, texts and assets", () => {
  const details = {
    intro: { background: 'run', text: 'intro.md', foreground: 'missing.sh' },
    assets: { host01: [{ file: '*' }] },
  };
  const lesson = readLesson(
    write({
      'course/index.json': { details },
      'course/run': String.raw`kubectl run a --overrides="{\"hostPID\":true,\"hostPath\":{\"path\":\"/root\"}}"`,
      'course/intro.md': '```\nhostPath:\r\n  type: Directory\r\n  path: "/"\nhostNetwork: false\n```',
      'course/assets/pod.txt': Buffer.from('\ufeffsecurityContext: {privileged: true}', 'utf16le'),
      'course/more/pv.yaml': 'hostPath: {path: /mnt/data}',
    }),
  );
  assert.deepEqual(noticeFor([lesson], 'netns').match(/(?<=- contains ).*/g), [
    "a pod that sees the node's processes (hostPID), in run",
    'a privileged pod, in assets/pod.txt',
    'the host path /, in intro.md',
    'the host path /root, in run',
    'the host path /mnt/data, in more/pv.yaml',
  ]);
  assert.match(noticeFor([lesson], 'netns'), /can become root on this machine/);
  assert.match(noticeFor([lesson], 'docker'), /can become root on the Docker host/);
  assert.match(noticeFor([lesson], 'hollow'), /scripts are not run/);
});

test("LEARN-5 a lesson's text cannot add control characters or lines to the consent prompt", async () => {
  const unit = fc.constantFrom(...'\x1b\x07\b\r\n\x9b\u202e\u2028\u200b[2Ja/ '.split(''));
  const notice = (text: string) =>
    riskNotice([{ title: text, folder: text, files: [[text, `hostPath: {path: /${text}}`]] }], 'netns');
  await fc.assert(
    fc.property(fc.string({ unit, maxLength: 400 }), (text) => {
      assert.doesNotMatch(notice(text), /(?!\n)[\p{C}\p{Zl}]/u);
      assert.equal(notice(text).split('\n').length, notice('a').split('\n').length);
    }),
  );
});

test('a background script is expected to exit if its last command waits for pods, but not if it is a port-forward', () => {
  const ends = (script: string) =>
    endsByItself(readLesson(write({ 'course/index.json': {}, 'course/s': script })), 's');
  assert.ok(endsByItself(readLesson(foldersNamed('volumes')[0] ?? ''), 'setup.sh'));
  assert.ok(ends('kubectl -n a rollout status \\\n deploy/web\n# done\ntouch /tmp/finished\n'));
  assert.ok(!ends('kubectl wait --for=condition=Ready pod/a\nkubectl port-forward a 80'));
});

test('a lesson embeds linked source lines and local images, but not remote images, and drops javascript: links', () => {
  const text =
    '[a](../../x.ts#two) [b](../../x.ts#L1) [c](../../x.ts#none) [d](javascript:x) ![e](p.png) ![f](https://example.com/f.png)';
  const course = write({
    'x.ts': 'one\n// #region two\ntwo\n// #endregion\n',
    'course/a/index.json': { details: { intro: { text: 'i.md' } } },
    'course/a/i.md': text,
    'course/a/p.png': 'p',
  });
  const lesson = readLesson(join(course, 'a'));
  const { text: nodes, broken } = readPageText(lesson, lesson.pages[0] as Page);
  assert.deepEqual(
    elementsOf(nodes, ({ tag }) => tag === 'a' || tag === 'img').map((each) => [
      each.tag,
      textOf(each),
      each.source?.text ?? each.url,
    ]),
    [
      ['a', 'a', 'two'],
      ['a', 'b', 'one'],
      ['img', 'e', 'data:image/png;base64,cA=='],
      ['a', 'f', 'https://example.com/f.png'],
    ],
  );
  assert.deepEqual(broken, ['../../x.ts#none']);
});

test('LEARN-3 a passed lesson step is still reported as passed after a new step is inserted before it', () => {
  const steps = [
    { title: 'New <&>', text: 'new.md' },
    { title: 'Old', text: 'old.md' },
  ];
  const lesson = { ...readLesson(write({ 'course/index.json': { details: { steps } } })), id: 'pods' };
  const [old] = stepsOf(parseScenario('{"details":{"steps":[{"text":"old.md"}]}}', ''));
  const changes = [
    { usedHint: true },
    { passedAt: '2026-01-01T00:00:00.000Z', seconds: 65 },
    { usedSolution: true, seconds: 1 },
  ];
  const progress = changes.reduce(
    (before, change) => withStep(before, 'pods', old as Page, change),
    NO_PROGRESS,
  );
  const reports = [reportOf(lesson, progress)];
  assert.match(REPORTS.table?.(reports) ?? '', /^pods +1\/2 +1 +0 +1m05s$/m);
  assert.deepEqual(JSON.parse(REPORTS.json?.(reports) ?? ''), { version: 1, lessons: reports });
  assert.match(
    REPORTS.junit?.(reports) ?? '',
    /name="pods" tests="2" failures="1" time="65">\n.*name="New &#60;&#38;&#62;"(.*\n){5}.*<failure/,
  );
});

test('progress that an earlier version recorded is reported, and survives an update', (t) => {
  // The fixture was written by an earlier version, and covers every step of its course.
  const text = readFileSync(new URL('../testdata/progress-bf6499fe.json', import.meta.url), 'utf8');
  const { lessons } = JSON.parse(text) as Progress;
  mkdirSync(dirname(progressFile()), { recursive: true });
  writeFileSync(progressFile(), text);
  t.after(() => rmSync(progressFile()));
  changeProgress((progress) => progress);
  assert.equal(readFileSync(progressFile(), 'utf8'), text);

  const course = lessonFolders().map((folder) => readLesson(folder));
  for (const [id, steps] of Object.entries(lessons)) {
    const lesson = course.find((each) => each.id === id) ?? assert.fail(`the lesson ${id} is gone`);
    const reported = reportOf(lesson, readProgress()).steps.filter((step) => step.isPassed || step.usedHint);
    assert.deepEqual(
      reported.map((step) => [step.passedAt, step.seconds, step.usedHint, step.usedSolution]),
      Object.values(steps).map(({ passedAt = null, seconds = null, usedHint, usedSolution }) => [
        passedAt,
        seconds,
        usedHint === true,
        usedSolution === true,
      ]),
      id,
    );
  }
});

test('a progress file that is corrupt or from a newer version is rejected and not changed', () => {
  changeProgress((progress) => progress);
  assert.deepEqual(readProgress(), NO_PROGRESS);
  for (const [text, refusal] of [
    ['{"version":2}', /newer version/],
    ['{"vers', /is damaged/],
  ] as const) {
    writeFileSync(progressFile(), text);
    assert.throws(() => changeProgress(() => NO_PROGRESS), refusal);
    assert.equal(readFileSync(progressFile(), 'utf8'), text);
  }
});
