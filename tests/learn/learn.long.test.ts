import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { COURSE, needsSystemd, testLesson } from '../support/course.ts';
import { must, ROOT, TestLab } from '../support/lab.ts';
import { lessonsUnavailable, writeScenario } from '../support/lessons.ts';
import { BROKEN_OBJECTS, expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';

// Lessons break applications and the control plane on purpose.
expectWarnings(FAILING_PODS, BROKEN_OBJECTS, /"msg":"plugin\/errors: /, /connection refused/);

suite('the course', { skip: await lessonsUnavailable() }, () => {
  const lab = new TestLab('course');
  after(() => lab.remove());

  // Each lesson starts from the state that the previous one left, as it does for a learner.
  for (const lesson of COURSE.filter((each) => !needsSystemd(each))) testLesson(lab, lesson, 'netns');

  const learn = (...words: string[]) =>
    lab.kubelab(['learn', '--driver', 'netns', ...words], { timeoutMs: 400_000 });
  const inside = (line: string) => learn('shell', '--', 'bash', '-c', line);

  test('after a restart of the lab, a check says which fault to repeat, and then accepts the solution', async () => {
    const solve = async (step: number) =>
      must(
        'the solution',
        await inside(readFileSync(join(ROOT, `lessons/quorum-lost/step${step}/solution.sh`), 'utf8')),
      );
    must('the lesson', await learn('quorum-lost'));
    must('step 1', await learn('next'));
    await solve(1);
    must('step 2', await learn('next'));
    // If kubelab is updated during a lesson, the lab's copy of the shared functions is outdated.
    must('the outdated file', await inside(': >/opt/lesson/check.sh'));
    await lab.ok(['stop']);
    assert.match((await learn('check')).stdout, /^Not yet: etcd has a quorum again/m);
    must(
      'the Pod',
      await inside('until k exec web -- true; do sleep 1; done; k wait --for=condition=Ready pod/web'),
    );
    await solve(1);
    await solve(2);
    assert.match((await learn('check')).stdout, /^Done/);
  });

  test('a state that lasts only a moment does not pass a step, but a Killercoda check runs only once', async () => {
    const steps = [{ verify: 'verify.sh', solution: 'foreground.sh' }, { verify: 'verify.sh' }];
    const files = { 'index.json': JSON.stringify({ details: { steps } }), 'verify.sh': 'mkdir seen' };
    must('the lesson', await learn(writeScenario(lab, 'brief', files)));
    must('the step', await learn('next'));
    assert.match((await learn('check')).stdout, /^Not yet: .*File exists/);
    must('the next step', await learn('next', '--skip'));
    must('the cleanup', await inside('rmdir seen'));
    assert.match((await learn('check')).stdout, /^Done/);
  });

  test('a lesson\'s shell works while the API server is down, and "learn again" then resets the lab', async () => {
    must('the lesson', await learn(writeScenario(lab, 'plain', {})));
    must('the ConfigMap', await inside('k create cm settings --from-file colour'));
    const leave = `mkdir /${lab.name}; touch /tmp/left; (sleep 987 >/dev/null 2>&1 &); echo hi | ssh node01 'cat; hostname'`;
    const broken = await inside(`${leave}; kubelab kill apiserver-1; kubelab status | grep apiserver`);
    assert.match(must('the faults', broken), /^hi\nnode01\napiserver-1 killed\n +apiserver-1 +down/);
    assert.ok(!existsSync(`/${lab.name}`));
    const findSleep = "grep -la 'sleep.98[7]' /proc/*/cmdline";
    assert.match((await inside(findSleep)).stdout, /cmdline/);
    must('learn again', await learn('again'));
    const left = await inside(`ls -d /${lab.name} /tmp/left; ${findSleep}; k get cm -o name; cat colour`);
    assert.equal(left.stdout, 'configmap/kube-root-ca.crt\nblue');
  });
});

suite('lessons in a hollow lab', () => {
  const lab = new TestLab('hollow');
  after(() => lab.remove());

  // This test comes first, because it checks that no lab is created without consent.
  test('on a terminal, the user is asked once for consent before each third-party lesson starts', {
    skip: process.platform !== 'linux' && "needs util-linux's script",
  }, async () => {
    const course = join(lab.home, 'my course');
    const [first, second, third] = ['a\x1b[8m', 'b', 'c'].map((name) => {
      mkdirSync(join(course, name), { recursive: true });
      writeFileSync(join(course, name, 'index.json'), JSON.stringify({ title: `Lesson ${name}` }));
      writeFileSync(join(course, name, 'pod.yaml'), 'privileged: true\nhostPath: {path: /etc\x1b[8m}');
      return join(course, name);
    }) as [string, string, string];
    writeFileSync(
      join(course, 'structure.json'),
      '{"items": [{"path": "link"}, {"path": "b"}, {"path": "c"}]}',
    );
    symlinkSync(first, join(course, 'link'));
    const QUESTION = /want to continue\? \[y\/N\]/;
    /** Runs `kubelab learn` on a pseudo-terminal, and types `answer` if the command asks for confirmation. */
    const onTerminal = async (answer: string, ...words: string[]) => {
      const line = [join(ROOT, 'kubelab'), 'learn', '--name', lab.name, '--driver', 'hollow', ...words];
      const child = spawn('script', ['-qec', line.map(shellQuote).join(' '), '/dev/null'], {
        env: { ...process.env, KUBELAB_HOME: lab.home },
      });
      let shown = '';
      child.stdout.setEncoding('utf8').on('data', (text: string) => {
        if (!QUESTION.test(shown) && QUESTION.test(shown + text)) child.stdin.write(answer);
        shown += text;
      });
      const [code] = (await once(child, 'close')) as [number];
      return { code, shown, wasAsked: QUESTION.test(shown) };
    };
    const outcome = async (answer: string, ...words: string[]) => {
      const { code, wasAsked } = await onTerminal(answer, ...words);
      return `${wasAsked ? 'asked' : 'silent'} ${code}`;
    };

    const { code, shown } = await onTerminal('\n', first);
    assert.match(shown, /a privileged pod, in pod\.yaml[^]*host path \/etc[^]*hollow driver[^]*canceled/);
    assert.ok(!shown.includes('\x1b[8m'));
    assert.equal(code, 1);
    assert.equal(await outcome('\x03', '--verify', course), 'asked 1');
    assert.equal(await outcome('\x04', first), 'asked 1');
    assert.ok(!existsSync(lab.folder));

    assert.equal(await outcome('y\n', first), 'asked 0');
    assert.equal(await outcome('n\n', join(course, 'link')), 'silent 0');
    assert.equal(await outcome('n\n', 'again'), 'silent 0');
    await lab.ok(['learn', 'next']);
    assert.equal(await outcome('n\n', 'next'), 'asked 1');
    // Printing a warning does not count as consent, so the next commands must still ask for confirmation.
    assert.match((await lab.kubelab(['learn', 'next'])).stderr, /^Warning: .*\n.*"Lesson b"/);
    assert.equal(await outcome('n\n', second), 'asked 1');
    assert.equal(await outcome('n\n', 'check'), 'asked 1');
    assert.equal(await outcome('n\n', '--yes', third), 'silent 0');
  });

  test('a hollow lab shows a lesson and remembers the step across a restart, but runs none of its scripts', async () => {
    const folder = join(lab.home, 'my lesson');
    const details = {
      intro: { background: 'run.sh', foreground: 'run.sh' },
      steps: [{ title: 'First', verify: 'run.sh' }],
    };
    mkdirSync(folder);
    writeFileSync(join(folder, 'index.json'), JSON.stringify({ details }));
    writeFileSync(join(folder, 'run.sh'), `touch '${folder}/has-run'`);
    assert.match(await lab.ok(['learn', '--driver', 'hollow', folder]), /export KUBECONFIG=/);
    assert.match(await lab.ok(['learn', 'next']), /step 1 of 1: First/);
    await lab.ok(['stop']);
    assert.match(await lab.ok(['learn', folder]), /step 1 of 1: First/);
    for (const words of [['check'], ['shell'], ['--verify', folder]])
      assert.match((await lab.kubelab(['learn', ...words])).stderr, /nodes of this lab are hollow/);
    await lab.ok(['learn', 'next']);
    assert.match(await lab.ok(['learn', '--report', folder]), /my lesson +0\/1/);
    assert.ok(!existsSync(join(folder, 'has-run')));
  });
});
