import { type ESTree, parseSync, Visitor } from 'rolldown/utils';
import type { SourceFile } from './source-files.ts';

type Callable = ESTree.ArrowFunctionExpression | ESTree.Function;

const isProduct = ({ path, isTest }: SourceFile) => path.startsWith('packages/') && !isTest;
const isCallable = (node?: ESTree.Node | null): node is Callable =>
  node?.type === 'ArrowFunctionExpression' || node?.type === 'FunctionExpression';

function methodOf(node: ESTree.Node): string | undefined {
  if (node.type !== 'CallExpression' || node.callee.type !== 'MemberExpression') return undefined;
  return node.callee.property.type === 'Identifier' ? node.callee.property.name : undefined;
}

function place({ path, text }: SourceFile, index: number): string {
  return `${path}:${text.slice(0, index).split('\n').length}`;
}

/** Finds the places that drop an error without looking at it and without saying why. See CONTRIBUTING.md. */
export function bareDiscards(files: readonly SourceFile[]): string[] {
  return files
    .filter((file) => isProduct(file) && /catch|\.then\(|'error'|allSettled|attempt\(/.test(file.text))
    .flatMap((file) => discardsIn(file).map((index) => place(file, index)));
}

function discardsIn({ path, text }: SourceFile): number[] {
  const source = (node?: ESTree.Node | null) => (node ? text.slice(node.start, node.end) : '');
  // The linter rejects an unused parameter unless its name starts with an underscore.
  const isBare = (error?: ESTree.Node | null, body?: ESTree.Node | null) =>
    /^(_|$)/.test(source(error)) && !/^\{\s*\/[/*]+\s*\S+ [^*\s]/.test(source(body));
  const doesIo = (node?: ESTree.Node) => /\bawait\b|(?<!zip|flate)Sync\(/.test(source(node));
  const hasCommentAbove = (node: ESTree.Node) => /\n *\/\/.*\n.*$/.test(text.slice(0, node.start));

  const found: number[] = [];
  const declared = new Map<string, Callable>();
  const handlers: { node: ESTree.Node; isListener: boolean }[] = [];
  new Visitor({
    FunctionDeclaration: (node) => void declared.set(source(node.id), node),
    VariableDeclarator({ id, init }) {
      if (id.type === 'Identifier' && isCallable(init)) declared.set(id.name, init);
    },
    TryStatement({ block, handler }) {
      if (handler === null || !isBare(handler.param, handler.body)) return;
      // A parser's error may be replaced by a better one. With I/O, the replacement would hide the cause.
      if (handler.body.body[0]?.type !== 'ThrowStatement' || doesIo(block)) found.push(handler.start);
    },
    CallExpression(node) {
      const [method, first, second] = [methodOf(node), ...node.arguments];
      const isListener = /^(on|once|addListener)$/.test(method ?? '') && source(first) === "'error'";
      const handler = method === 'catch' ? first : method === 'then' || isListener ? second : undefined;
      if (handler !== undefined) handlers.push({ node: handler, isListener });
      const name = source(node.callee);
      if (name === 'harmless' && /^(['"`])\S*\1$/.test(source(first))) found.push(node.start);
      if (name === 'attempt' && doesIo(first) && !hasCommentAbove(node)) found.push(node.start);
    },
    ExpressionStatement(node) {
      const isUnread = /^(await |void )?Promise\.allSettled\(/.test(source(node));
      if (isUnread && !/\.then\((async )?\([^)]/.test(source(node)) && !hasCommentAbove(node))
        found.push(node.start);
    },
  }).visit(parseSync(path, text).program);

  for (const { node, isListener } of handlers) {
    const handler = isCallable(node) ? node : declared.get(source(node));
    // A listener that closes a broken connection has handled the error, so only one that does nothing counts.
    if (isListener && /[(=]/.test(source(handler?.body))) continue;
    if (handler ? isBare(handler.params[0], handler.body) : /^(noop|nothing|ignore)$/i.test(source(node)))
      found.push(node.start);
  }
  return found.toSorted((a, b) => a - b);
}

const RECURSIVE_DELETES = [
  /\b(rm|rmdir)(Sync)?\([^;]*?\brecursive: true/g,
  /\brm(?:', \[?'| )(?:-\w+ )*(?:-\w*[rR]|--recursive)(?!.*--one-file-system)/g,
];

/** Finds recursive deletes that could reach into a mount, in code and in embedded shell commands. */
export function bareRecursiveDeletes(files: readonly SourceFile[]): string[] {
  return files
    .filter((file) => isProduct(file) && !file.path.endsWith('component-base/src/remove-tree.ts'))
    .map((file) => ({ ...file, text: file.text.replace(/^ *(\/\/|\/?\*|# ).*/gm, '') }))
    .flatMap((file) =>
      RECURSIVE_DELETES.flatMap((pattern) =>
        [...file.text.matchAll(pattern)].map(({ index }) => place(file, index)),
      ),
    );
}
