import { createInterface } from 'node:readline/promises';

/** Before data is lost for good: on a terminal, throws unless the user agrees. A script gets a warning and continues. */
export async function confirmLoss(warning: string, question: string): Promise<void> {
  process.stderr.write(`Warning: ${warning}\n`);
  if (!process.stdin.isTTY || !process.stderr.isTTY) return;
  using lines = createInterface({ input: process.stdin, output: process.stderr });
  // Ctrl+C and Ctrl+D reject the question.
  const answer = await lines.question(`${question} [y/N] `).catch(() => '');
  if (!/^y(es)?$/i.test(answer.trim())) throw new Error('canceled');
}
