/** Tests kubelab's built-in lessons by running each lesson's correct and incorrect solutions. */
import assert from 'node:assert/strict';
import { delimiter, dirname } from 'node:path';
import { test } from 'node:test';
import { stepsOf } from '../../packages/learn/src/core/scenario.ts';
import { requirementsOf } from '../../packages/learn/src/lacks.ts';
import { type Lesson, lessonFolders, readLesson } from '../../packages/learn/src/lesson.ts';
import type { TestLab } from './lab.ts';

export const COURSE = lessonFolders().map(readLesson);
const TOOLS = { crictl: process.env.KUBELAB_TEST_CRICTL, helm: process.env.KUBELAB_TEST_HELM };
export const WITH_TOOLS = {
  PATH: [...Object.values(TOOLS).flatMap((path) => (path ? dirname(path) : [])), process.env.PATH].join(
    delimiter,
  ),
};

export const needsSystemd = (lesson: Lesson) => requirementsOf(lesson).systemd.length > 0;
export const withoutTool = (tool: keyof typeof TOOLS) =>
  !TOOLS[tool] && `KUBELAB_TEST_${tool.toUpperCase()} is not set`;

export function testLesson(lab: TestLab, lesson: Lesson, driver: string): void {
  const skip = requirementsOf(lesson).programs.includes('helm') && withoutTool('helm');
  test(`each check of "${lesson.id}" fails at first, rejects a wrong solution, and accepts the right one`, {
    skip,
  }, async () => {
    const shown = await lab.ok(['learn', '--driver', driver, '--verify', lesson.folder], {
      env: WITH_TOOLS,
      timeoutMs: 900_000,
    });
    assert.equal(shown.match(/red after the wrong solution/g)?.length, stepsOf(lesson).length, shown);
    assert.doesNotMatch(shown, /needs features that the lab does not provide/);
  });
}
