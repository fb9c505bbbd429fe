import { documentPaths, read } from '../../scripts/excerpts.ts';

export const PAGES = ['README.md', ...documentPaths()];

const BLOCK = /^( *)```sh\n([\s\S]*?)^ *```$/gm;
/** A line, with the lines that continue it and with its here-document. */
const COMMAND = /^(?!#).*<<'(\w+)'\n[\s\S]*?^\1$|^(?!#)(?:.*\\\n)*.+$/gm;

/** The commands in the page's blocks of shell, in their order. */
export function commandsOf(page: string): string[] {
  return [...read(page).matchAll(BLOCK)].flatMap(([, indent = '', block = '']) =>
    [...block.replaceAll(new RegExp(`^${indent}`, 'gm'), '').matchAll(COMMAND)].map(([command]) => command),
  );
}

/** What stands between backticks in the page's sentences and tables. */
export function quotationsOf(page: string): string[] {
  const prose = read(page).replaceAll(/^ *```[\s\S]*?^ *```$/gm, '');
  return [...prose.matchAll(/`([^`]+)`/g)].map(([, text = '']) => text);
}
