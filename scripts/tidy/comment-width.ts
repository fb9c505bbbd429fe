import { parseSync } from 'rolldown/utils';
import type { SourceFile } from './source-files.ts';

/** The formatter's line width. It does not wrap comments. */
export const COMMENT_WIDTH_MAX = 110;

/** A program reads these comments as one line. A lesson's test has `# Advice:` lines. */
const UNBREAKABLE = /^\s*(\/\/|#) (oxlint-|biome-ignore|@ts-|shellcheck |Advice: )|https?:\/\/\S{60}/;

const isWide = (line: string) => line.length > COMMENT_WIDTH_MAX && !UNBREAKABLE.test(line);

/** Finds the wide lines that contain a comment. In a shell script, only whole-line comments count. */
export function wideComments(files: readonly SourceFile[]): string[] {
  return files.flatMap(({ path, text }) => {
    const wide = [...text.matchAll(/^.+$/gm)].filter(([line]) => isWide(line));
    if (wide.length === 0) return [];

    const comments = /\.([cm]js|tsx?)$/.test(path) ? parseSync(path, text).comments : undefined;
    const hasComment = ({ 0: line, index }: RegExpExecArray) =>
      comments?.some(({ start, end }) => start < index + line.length && end > index) ?? /^\s*#/.test(line);
    return wide.filter(hasComment).map(({ index }) => `${path}:${text.slice(0, index).split('\n').length}`);
  });
}
