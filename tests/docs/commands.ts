import { documentPaths, read } from '../../scripts/excerpts.ts';

export const PAGES = ['README.md', ...documentPaths()];

const BLOCK = /^( *)```sh\n([\s\S]*?)^ *```$/gm;
/** Matches one command, including continuation lines and a here-document. */
const COMMAND = /^(?!#).*<<'(\w+)'\n[\s\S]*?^\1$|^(?!#)(?:.*\\\n)*.+$/gm;

/** Returns the commands in the page's shell blocks, in order. */
export function commandsOf(page: string): string[] {
  return [...read(page).matchAll(BLOCK)].flatMap(([, indent = '', block = '']) =>
    [...block.replaceAll(new RegExp(`^${indent}`, 'gm'), '').matchAll(COMMAND)].map(([command]) => command),
  );
}

/** Returns the inline code in the page's sentences and tables. */
export function quotationsOf(page: string): string[] {
  const prose = read(page).replaceAll(/^ *```[\s\S]*?^ *```$/gm, '');
  return [...prose.matchAll(/`([^`]+)`/g)].map(([, text = '']) => text);
}
