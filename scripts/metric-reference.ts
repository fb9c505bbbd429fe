/** Lists the metrics of each package, from the calls of `counter`, `gauge` and `histogram` in the sources. */
import { type ESTree, parseSync, Visitor } from 'rolldown/utils';
import { ROOT } from './excerpts.ts';
import { readSourceFiles, type SourceFile } from './tidy/source-files.ts';

const TYPES = ['counter', 'gauge', 'histogram'];
const TITLES: Readonly<Record<string, string>> = {
  apiserver: 'API server',
  client: 'Clients of the API server',
  'component-base': 'Several components',
  'controller-manager': 'Controller manager',
  dns: 'DNS',
  'etcd-lite': 'etcd',
  ingress: 'Ingress controller',
  scheduler: 'Scheduler',
};

/** The page lists these labels once, instead of for each of cAdvisor's metrics. */
const CONTAINER_LABELS = ['container', 'id', 'image', 'name', 'namespace', 'pod'];

export interface DescribedMetric {
  readonly type: string;
  readonly name: string;
  readonly help: string;
  readonly labels: readonly string[];
}

/** Throws if a name, help text or label is neither a literal nor a constant of the same file. */
export function metricsIn({ path, text }: SourceFile): DescribedMetric[] {
  if (!/^import \{[^}]*\b(counter|gauge|histogram)\b|^export function counter\b/m.test(text)) return [];
  const constants = new Map<string, ESTree.Expression>();
  const calls: (readonly [string, ESTree.CallExpression])[] = [];
  new Visitor({
    VariableDeclarator({ id, init }) {
      if (id.type === 'Identifier' && init !== null) constants.set(id.name, init);
    },
    CallExpression(call) {
      if (call.callee.type === 'Identifier' && TYPES.includes(call.callee.name))
        calls.push([call.callee.name, call]);
    },
  }).visit(parseSync(path, text).program);

  const textsOf = (node: ESTree.Argument | null | undefined): string[] => {
    if (node?.type === 'Literal') return [String(node.value)];
    if (node?.type === 'ArrayExpression') return node.elements.flatMap(textsOf);
    if (node?.type === 'SpreadElement') return textsOf(node.argument);
    if (node?.type === 'TSAsExpression') return textsOf(node.expression);
    if (node?.type === 'Identifier') return textsOf(constants.get(node.name));
    throw new Error(`${path}: describe each metric with literals, or with constants of the same file`);
  };
  return calls.map(
    ([
      type,
      {
        arguments: [name, help, labels],
      },
    ]) => ({
      type,
      name: textsOf(name).join(),
      help: textsOf(help).join(),
      labels: labels === undefined ? [] : textsOf(labels),
    }),
  );
}

function rowOf({ name, type, labels, help }: DescribedMetric): string {
  const isCadvisor = CONTAINER_LABELS.every((label) => labels.includes(label));
  const shown = isCadvisor
    ? ['*cAdvisor*', ...labels.filter((each) => !CONTAINER_LABELS.includes(each))]
    : labels;
  return `| \`${name}\` | ${type} | ${shown.join(', ')} | ${help} |`;
}

export function metricReference(): string {
  const sources = readSourceFiles(ROOT).filter(({ path, isTest }) => path.startsWith('packages/') && !isTest);
  return [...Map.groupBy(sources, ({ pkg }) => pkg)]
    .flatMap(([pkg, files]) => {
      const rows = files.flatMap(metricsIn).map(rowOf);
      const head = [
        `### ${TITLES[pkg] ?? pkg}\n`,
        '| Name | Type | Labels | Description |',
        '| --- | --- | --- | --- |',
      ];
      return rows.length === 0 ? [] : [[...head, ...new Set(rows.toSorted())].join('\n')];
    })
    .join('\n\n');
}
