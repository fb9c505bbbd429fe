import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { eventually } from '@kubelab/component-base/testing';
import type { Browser, Page } from 'playwright-core';
import { findBrowser, launchBrowser, openPage } from '../support/browser.ts';
import { ROOT, TestLab } from '../support/lab.ts';
import { lessonsUnavailable } from '../support/lessons.ts';
import { BROKEN_OBJECTS, expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';

// Lessons break applications on purpose.
expectWarnings(FAILING_PODS, BROKEN_OBJECTS, /"msg":"plugin\/errors: /);

const WAIT_MS = 120_000;
const browserPath = findBrowser();
const withoutContainers = await lessonsUnavailable();

suite('the lesson controls in the dashboard', {
  skip: browserPath === undefined && 'no Chromium on PATH',
}, () => {
  let browser: Browser;
  let page: Page;
  before(async () => (browser = await launchBrowser(browserPath ?? '')));
  after(() => browser.close());

  async function begin(lab: TestLab, driver: string): Promise<void> {
    const shown = await lab.ok(['learn', '--driver', driver, 'pods'], { timeoutMs: 400_000 });
    page = await openPage(browser, /http:\S+key=\S+/.exec(shown)?.[0] ?? '', {
      permissions: ['clipboard-read', 'clipboard-write'],
    });
    page.setDefaultTimeout(WAIT_MS);
  }
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const isCopied = (text: string) =>
    eventually(
      `the clipboard has ${text}`,
      async () => (await page.evaluate('navigator.clipboard.readText()')) === text,
      WAIT_MS,
    );
  const shows = (text: string | RegExp) =>
    page.locator('.lesson-terminal:not([hidden]) .xterm-rows').getByText(text).first().waitFor();

  /** Resolves with the type and text of the dialog that the action opens. */
  async function answering(accepts: boolean, act: () => Promise<unknown>): Promise<string> {
    const answered = page.waitForEvent('dialog').then(async (dialog) => {
      await (accepts ? dialog.accept() : dialog.dismiss());
      return `${dialog.type()} ${dialog.message()}`;
    });
    return (await Promise.all([answered, act()]))[0];
  }

  suite('in a lab with containers', { skip: withoutContainers }, () => {
    const lab = new TestLab('page');
    before(() => begin(lab, 'netns'));
    after(() => lab.remove());

    test('a click copies code, Ctrl+V pastes it, and "Run" works while other text is selected', async () => {
      await shows('controlplane:');
      await button('Next').click();
      await page.locator('code', { hasText: 'wget -O FILE URL' }).click();
      await isCopied('wget -O FILE URL');
      await page.locator('.lesson-dock .xterm').click();
      await page.keyboard.press('Control+v');
      await shows('wget -O FILE URL');
      await page.keyboard.press('Control+u');
      await page.locator('.lesson-text p').first().selectText();
      await button('Run: cat duo.yaml').click();
      await shows('date > /www/time.txt');
    });

    test('a clicked command is not typed into an editor or a half-typed line', async () => {
      const refusal = page.getByText('The command was not run');
      await page.keyboard.type('clear; vi notes\n');
      await shows('~');
      await button('Run: cat duo.yaml').click();
      await refusal.waitFor();
      await page.keyboard.type(':q\n', { delay: 100 });
      await shows('controlplane:');

      await page.keyboard.type('echo half');
      await refusal.waitFor({ state: 'detached' });
      await button('Run: cat duo.yaml').click();
      await refusal.waitFor();
      await page.keyboard.press('Enter');
      await shows(/^half\s*$/);
    });

    test('the keyboard can leave and pass the terminal, and wide output fits at 1,280 pixels', async (t) => {
      const focused = page.locator('.lesson-dock .xterm.focus');
      await page.keyboard.press('Shift+Tab');
      await focused.waitFor({ state: 'detached' });
      await page.keyboard.press('Tab');
      await focused.waitFor();
      await page.keyboard.press('Tab');
      await focused.waitFor({ state: 'detached' });

      t.after(() => page.setViewportSize({ width: 1440, height: 900 }));
      await page.setViewportSize({ width: 1280, height: 800 });
      await page.locator('.lesson-dock .xterm').click();
      await page.keyboard.type('clear; sleep 2; echo "columns $(stty size | cut -d " " -f 2)"\n');
      await shows(/columns 1[4-6]\d/);
    });

    test('a double click moves one page, and an earlier step can be read again', async () => {
      const { x = 0, y = 0 } = (await button('Skip').boundingBox()) ?? {};
      await button('Skip').click();
      await page.waitForTimeout(250);
      await page.mouse.click(x + 10, y + 10);
      await page.getByText('Step 2 of 3').waitFor();
      await button('Previous').click();
      await page.getByText('Step 1 of 3').waitFor();
      await page.locator('.lesson-dock .xterm').click();
    });

    test('a second terminal has its own shell, and the visible one receives the keystrokes', async () => {
      await page.keyboard.type('clear; which=first\n');
      await button('New terminal').click();
      await shows('controlplane:');
      await page.keyboard.type('echo "[${which-second}]"\n');
      await shows('[second]');
      await button('Terminal 1').click();
      await page.locator('.lesson-terminal:not([hidden]) .xterm.focus').waitFor();
      await page.keyboard.type('echo "[$which]"\n');
      await shows('[first]');
    });

    test('the Tab key completes commands, object names and file names', async () => {
      for (const [typed, completed] of [
        ['kubectl desc', 'kubectl describe'],
        ['k get node contr', 'k get node controlplane'],
        ['kubectl apply -f du', 'kubectl apply -f duo.yaml'],
        ['kubelab reco', 'kubelab reconnect'],
      ] as const) {
        await page.keyboard.type(`${typed}\t`);
        await shows(completed);
        await page.keyboard.press('Control+u');
      }
    });

    test('reloading a lesson asks for confirmation while vi is open, and keeps the current step and the edited files', async () => {
      await button('Larger').click();
      await page.locator('.lesson-terminal:not([hidden]) .xterm.focus').waitFor();
      await page.keyboard.type('clear; vi duo.yaml\n');
      await shows('apiVersion: v1');
      assert.match(await answering(false, () => page.evaluate('location.reload()')), /^beforeunload/);
      await page.keyboard.type('i# edited\n');
      await shows('# edited');
      await page.keyboard.press('Escape');
      await page.keyboard.type(':wq\n', { delay: 100 });
      await shows('controlplane:');
      await page.reload();
      await page.getByText('Step 1 of 3').waitFor();
      await shows('controlplane:');
      await page.keyboard.type('head -n 1 duo.yaml\n');
      await shows('# edited');
    });

    test('if the code of the lesson or its terminal cannot be loaded, the page says so', async () => {
      for (const [files, title] of [
        ['**/lesson-pane*.js', 'The lesson'],
        ['**/xterm*.js', 'The terminal'],
      ] as const) {
        await page.route(files, (route) => route.abort());
        await page.reload();
        await page.getByText(`${title} could not be loaded`).waitFor();
        await page.unroute(files);
      }

      await page.reload();
      await shows('controlplane:');
    });

    test('in a narrow window, the buttons and the terminal are visible without scrolling', async (t) => {
      t.after(() => page.setViewportSize({ width: 1440, height: 900 }));
      for (const width of [900, 400]) {
        await page.setViewportSize({ width, height: 800 });
        await page.waitForFunction(
          `innerWidth === ${width} && document.documentElement.scrollWidth <= ${width}`,
        );
        for (const part of [button('Skip'), page.locator('.lesson-dock').getByText('controlplane:').first()])
          assert.ok(((await part.boundingBox())?.y ?? Infinity) < 780);
      }
    });

    test('the node that hosts the lesson\'s terminal has no Kill button, and "Recover the node" restarts it if killed', async () => {
      const kill = (node: string) =>
        page.locator(`[data-node=${node}]`).getByRole('button', { name: 'Kill' });
      await kill('node01').waitFor();
      assert.equal(await kill('controlplane').count(), 0);
      await lab.ok(['kill', 'controlplane']);
      await page.getByText('The terminal and the checks run on controlplane, which is down.').waitFor();
      await button('Recover the node').click();
      await page.getByText('Not yet: The Pod duo does not exist.').waitFor();
      await eventually(
        "the learner's file is still there",
        async () =>
          (await lab.kubelab(['learn', 'shell', '--', 'cat', 'duo.yaml'])).stdout.includes('# edited'),
        WAIT_MS,
      );
    });

    test('the lesson list marks the current lesson, and asks for confirmation before leaving it', async () => {
      await button('All lessons').click();
      await page.locator('.lesson-course [aria-current=true]', { hasText: 'A Pod' }).waitFor();
      assert.match(
        await answering(false, () => page.getByRole('button', { name: /^Labels/ }).click()),
        /Leave "A Pod/,
      );
      assert.ok(
        await page
          .getByRole('button', { name: /Needs Docker/ })
          .first()
          .isDisabled(),
      );
      await button('Back').click();
    });

    test('the lesson comes back after the lab or the dashboard was stopped', async () => {
      await lab.ok(['stop']);
      await lab.ok(['start'], { timeoutMs: 400_000 });
      await page.reload();
      await page.getByText('Step 1 of 3').waitFor();
      await shows('controlplane:');

      await lab.ok(['stop', 'dashboard-1']);
      await lab.ok(['learn', 'pods']);
      await page.reload();
      await page.getByText('Step 1 of 3').waitFor();
    });

    test("a link to kubelab's code expands to show the referenced lines", async () => {
      for (const step of [1, 2, 3]) {
        await page.getByText(`Step ${step} of 3`).waitFor();
        await button('Skip').click();
      }
      await button('packages/kubelet/src/core/plan-pod.ts').click();
      const lines = (await page.locator('.lesson-source').textContent()) ?? '';
      assert.match(lines, /^\S[^]*toStart\.push/);
      const source = readFileSync(join(ROOT, 'packages/kubelet/src/core/plan-pod.ts'), 'utf8');
      assert.ok(lines.split('\n').every((line) => source.includes(line)));
    });

    test('another lesson can be started from the lesson list, and the "Again" button restores that lesson\'s files', async () => {
      await button('All lessons').click();
      const choose = () => page.getByRole('button', { name: /^Two writers/ }).click();
      assert.match(await answering(true, choose), /moves your files/);
      await page.getByRole('heading', { name: /^Two writers/ }).waitFor();
      await shows('controlplane:');
      await page.keyboard.type('head -n 1 /run/lesson/earlier/pods-*/root/duo.yaml\n');
      await shows('# edited');
      await page.keyboard.type('rm race; echo "removed $?"\n');
      await shows('removed 0');
      assert.match(await answering(true, () => button('Again').click()), /Restart this lesson/);
      await page.locator('.lesson-dock').getByText('removed 0').waitFor({ state: 'detached' });
      await shows('controlplane:');
      await page.keyboard.type('ls race; echo "found $?"\n');
      await shows('found 0');
    });

    test("the dashboard shows the error of a lesson's background script while its foreground script is still waiting", async () => {
      const folder = join(lab.home, 'waiting');
      const details = { steps: [{ title: 'First', background: 'back.sh', foreground: 'front.sh' }] };
      mkdirSync(folder);
      writeFileSync(join(folder, 'index.json'), JSON.stringify({ title: 'Waiting', details }));
      writeFileSync(join(folder, 'back.sh'), 'echo no such chart; exit 3');
      writeFileSync(join(folder, 'front.sh'), 'until [ -f /tmp/finished ]; do sleep 0.1; done');
      await lab.ok(['learn', folder]);
      await page.getByRole('heading', { name: 'Waiting' }).waitFor();
      await button('Next').click();
      await page.getByText('back.sh exited with code 3: no such chart').waitFor();
      await page.getByText('Preparing the lab').waitFor();
      await lab.ok(['learn', 'shell', '--', 'touch', '/tmp/finished']);
      await page.getByText('Preparing the lab').waitFor({ state: 'detached' });
    });
  });

  test('in a hollow lab, the dashboard tells users to use their own terminal, and copies commands instead of running them', async (t) => {
    const lab = new TestLab('hollow-page');
    t.after(() => lab.remove());
    await begin(lab, 'hollow');
    await page.locator('.lesson-dock', { hasText: 'Use your own' }).locator('pre').click();
    await isCopied(`export KUBECONFIG=${shellQuote(lab.kubeconfig)}`);
    await button('Next').click();
    await page.locator('.lesson-block', { hasText: 'cat duo.yaml' }).click();
    await isCopied('cat duo.yaml');
    assert.equal(await button('Start the demo').count(), 0);

    // The next lesson of a third-party course starts only after the user has confirmed it.
    const course = join(lab.home, 'course');
    for (const name of ['one', 'two']) {
      mkdirSync(join(course, name), { recursive: true });
      writeFileSync(join(course, name, 'index.json'), JSON.stringify({ title: `Lesson ${name}` }));
    }
    writeFileSync(join(course, 'two/pod.yaml'), 'privileged: true');
    writeFileSync(join(course, 'structure.json'), '{"items": [{"path": "one"}, {"path": "two"}]}');
    await lab.ok(['learn', '--yes', join(course, 'one')]);
    await page.getByRole('heading', { name: 'Lesson one' }).waitFor();
    await button('Next').click();
    assert.match(await answering(false, () => button('Next lesson').click()), /Lesson two[^]*privileged pod/);
    const fromLab = await lab.kubelab(['learn', 'next'], { env: { KUBELAB_WITHIN_LESSON: '1' } });
    assert.match(fromLab.stderr, /needs your confirmation/);
    await answering(true, () => button('Next lesson').click());
    await page.getByRole('heading', { name: 'Lesson two' }).waitFor();
    await button('Next').waitFor();
    await button('All lessons').click();
    await answering(true, () => page.getByRole('button', { name: /^Two writers/ }).click());
    await page.getByRole('heading', { name: /^Two writers/ }).waitFor();
    await button('Next').click();
    await button('Hint').click();
    await page.locator('.lesson-help').waitFor();
    await answering(true, () => button('Again').click());
    await page.locator('.lesson-help').waitFor({ state: 'detached' });
    await button('Next').waitFor();
    // Resetting the lab restarted the controller manager. Such a restart does not count as a fault, so no
    // stopwatch is shown.
    assert.equal(await page.locator('.watch.card').count(), 0);
  });
});
