/** Uses the dashboard's editor through the clipboard, because only the visible lines are in the page. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';

/** Selects everything, and sends a clipboard event. Returns the clipboard's text afterwards. */
async function clipboard(page: Page, type: 'copy' | 'paste', text = ''): Promise<string> {
  await page.getByRole('textbox', { name: 'YAML' }).press('ControlOrMeta+a');
  return page.evaluate<string>(`{
    const event = new ClipboardEvent('${type}', { clipboardData: new DataTransfer(), bubbles: true, cancelable: true });
    event.clipboardData.setData('text/plain', ${JSON.stringify(text)});
    document.querySelector('.cm-content').dispatchEvent(event);
    event.clipboardData.getData('text/plain');
  }`);
}

export function editorText(page: Page): Promise<string> {
  return clipboard(page, 'copy');
}

export async function pasteText(page: Page, text: string): Promise<void> {
  await clipboard(page, 'paste', text);
}

/** Replaces a part of the editor's text, and returns the result. */
export async function editText(page: Page, from: string | RegExp, to: string): Promise<string> {
  const before = await editorText(page);
  const after = before.replace(from, to);
  assert.notEqual(after, before, `the editor has no ${String(from)} to change`);

  await pasteText(page, after);
  return after;
}
