/**
 * Converts `--help` texts, which are generated from the declarations of the flags, to the Markdown of the
 * reference pages.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

const FLAG_LINE = /^ {2}(--\S+)(?: (\w+))? {3,}(.*)$/;

/** The pages mention these flags once, instead of for each command. */
const COMMON_FLAG = /^ {2}(--help |--name string +the name of the lab \(default lab\)$)/;

/** Escapes the characters that Markdown would read as HTML, emphasis, links, formulas or table cells. */
const escaped = (text: string): string => text.replaceAll(/[\\<*[|$]/g, '\\$&');

const preformatted = (lines: readonly string[]): string => ['```text', ...lines, '```'].join('\n');

function flagTable(lines: readonly string[]): string {
  const ownLines = lines.filter((line) => !COMMON_FLAG.test(line));
  if (ownLines.length === 0) return '';

  const rows = ownLines.map((line) => {
    const [, name, type = 'boolean', description = ''] = FLAG_LINE.exec(line) ?? [];
    if (name === undefined) throw new Error(`cannot parse this line of a help text: ${line}`);
    return `| \`${name}\` | ${type} | ${escaped(description.replace(' (default false)', ''))} |`;
  });
  return ['| Flag | Type | Description |', '| --- | --- | --- |', ...rows].join('\n');
}

function paragraphToMarkdown(paragraph: string): string {
  const lines = paragraph.split('\n');
  if (lines[0] === 'Flags:') return flagTable(lines.slice(1));
  if (/^(Common|Other) flags:\n/.test(paragraph)) return `${lines[0]}\n\n${flagTable(lines.slice(1))}`;
  if (paragraph.startsWith('Usage: '))
    return preformatted(lines.map((line) => line.replace('Usage:', '').trim()));
  // Indented lines are examples or aligned columns.
  return lines.some((line) => line.startsWith(' ')) ? preformatted(lines) : escaped(paragraph);
}

export function helpToMarkdown(name: string, help: string): string {
  const paragraphs = help.trim().split(/\n{2,}/);
  return [`## ${name}`, ...paragraphs.map(paragraphToMarkdown).filter(Boolean)].join('\n\n');
}

/** Replaces the rows that an earlier section already has with a link to that section. */
export function withoutRepeatedFlags(sections: readonly string[]): string[] {
  const firstSection = new Map<string, string>();

  return sections.map((section) => {
    const lines = section.split('\n');
    const name = String(lines[0]).replace('## ', '');
    const rows = lines.filter((line) => line.startsWith('| `--'));
    const repeated = rows.filter((row) => firstSection.has(row));
    for (const row of rows) if (!firstSection.has(row)) firstSection.set(row, name);

    const references = [...Map.groupBy(repeated, (row) => firstSection.get(row))].map(
      ([other, same]) => `As for [${other}](#${other}): ${same.map((row) => row.split(' ')[1]).join(', ')}.`,
    );
    return [lines.filter((line) => !repeated.includes(line)).join('\n'), ...references].join('\n\n');
  });
}

/** Returns a list of links, followed by one section for each command or component. */
export function flagReference(subject: 'commands' | 'components'): string {
  const program = join(import.meta.dirname, 'print-help.ts');
  const output = execFileSync(process.execPath, ['--no-warnings', program, subject], { encoding: 'utf8' });
  const helps = output
    .split(/^=== /m)
    .slice(1)
    .map((text) => ({ name: text.slice(0, text.indexOf('\n')), help: text.slice(text.indexOf('\n')) }));
  const links = helps.map(({ name }) => `[${name}](#${name})`).join(',\n');
  const sections = helps.map(({ name, help }) => helpToMarkdown(name, help));
  return [links, ...(subject === 'components' ? withoutRepeatedFlags(sections) : sections)].join('\n\n');
}
