/**
 * Edits the text of a user's kubeconfig. Other entries keep their quotes and comments, and JSON stays JSON.
 * Pure.
 */
import { UsageError } from '@kubelab/component-base';
import { issuedBy, withRenewedCredentials } from '@kubelab/pki/kubeconfig';
import { type Document, isMap, isScalar, isSeq, type Pair, type YAMLMap, YAMLSeq } from 'yaml';
import { contentOf, yamlDocuments } from '../yaml-file.ts';

const LISTS = ['clusters', 'users', 'contexts'] as const;
type ListName = (typeof LISTS)[number];
const CURRENT = 'current-context';
const CA = 'certificate-authority-data';
const CERTIFICATE = 'client-certificate-data';
/**
 * The name of a kubeconfig extension that is stored in a lab's context. The extension records which context
 * was current before the switch to the lab. kubectl preserves extensions.
 */
const PREVIOUS = 'kubelab.dev/previous-context';

interface Entry {
  readonly name?: string;
  readonly cluster?: Readonly<Record<string, unknown>>;
  readonly user?: Readonly<Record<string, string>>;
  readonly context?: {
    readonly cluster?: string;
    readonly user?: string;
    readonly namespace?: string;
    readonly extensions?: readonly {
      readonly name?: string;
      readonly extension?: { readonly name?: string };
    }[];
  };
}
export type EntryNames = Readonly<Record<'cluster' | 'user' | 'context', string>>;
/** A single string is used as the name of all three entries. */
type Names = string | EntryNames;
export type Kubeconfig = { readonly [CURRENT]?: string } & { readonly [list in ListName]?: readonly Entry[] };

export interface ContextOptions {
  readonly restoresPrevious?: boolean;
  /** True if the current context stays as it is. */
  readonly keepsCurrent?: boolean | undefined;
  readonly namespace?: string | undefined;
}

/**
 * Adds the cluster and the user of the lab's kubeconfig (`own`) under these names, with a context, and makes
 * that current. Entries that exist keep the user's settings, such as the namespace or other credentials.
 */
export function addContext(
  text: string,
  file: string,
  own: Kubeconfig,
  names: Names,
  { restoresPrevious = true, keepsCurrent = false, namespace }: ContextOptions = {},
): string {
  const config = new KubeconfigText(withRenewedCredentials(text, JSON.stringify(own)), file);
  const name = entryNames(names).context;
  config.complete(own, entryNames(names));
  if (namespace) config.setNamespace(name, namespace);
  if (keepsCurrent) return config.toString();

  const previous = config.value()[CURRENT] ?? '';
  if (restoresPrevious && previous !== '' && previous !== name) config.notePrevious(name, previous);
  config.setCurrent(name);
  return config.toString();
}

/**
 * Returns undefined if the current context has a cluster and a user. Otherwise returns the text with the
 * entries of the lab's kubeconfig (`own`) added, and with their context as the current one.
 */
export function withUsableContext(text: string, file: string, own: Kubeconfig): string | undefined {
  const config = new KubeconfigText(text, file);
  const isUsable = (name: string | undefined) => {
    const { cluster, user } = config.entry('contexts', name)?.context ?? {};
    return Boolean(config.entry('clusters', cluster)?.cluster?.['server'] && config.entry('users', user));
  };
  if (isUsable(config.value()[CURRENT])) return undefined;

  const { name: usual = '', context: { cluster = '', user = '' } = {} } = own.contexts?.[0] ?? {};
  config.complete(own, { cluster, user, context: usual });
  // The user may have pointed the usual context to entries that do not exist.
  const context = isUsable(usual) ? usual : `${usual}-restored`;
  config.complete(own, { cluster, user, context });
  config.setCurrent(context);
  return config.toString();
}

/**
 * Removes the entries with these names, and restores the previous current context. Returns the new text, or
 * undefined if there are no such entries.
 */
export function removeContext(text: string, file: string, names: Names): string | undefined {
  // A file that does not mention the lab is not parsed, so it may even be invalid.
  if (!text.includes(entryNames(names).cluster)) return undefined;
  const config = new KubeconfigText(text, file);
  return config.remove(entryNames(names)) ? config.toString() : undefined;
}

/** Returns the cluster entry with this name. */
export function clusterIn(text: string, file: string, name: string): Entry['cluster'] {
  return new KubeconfigText(text, file).entry('clusters', name)?.cluster;
}

/**
 * Reports whether one of the names belongs to a cluster, or to a user or context that is not for the lab
 * (`own`).
 */
export function isNameTaken(text: string, file: string, own: Kubeconfig, given: Names): boolean {
  const [config, names] = [new KubeconfigText(text, file), entryNames(given)];
  const [cluster, user, context] = LISTS.map((list) => config.entry(list, names[kindOf(list)]));
  if (cluster !== undefined || (context !== undefined && context.context?.cluster !== names.cluster))
    return true;
  return user !== undefined && !hasLabCertificate(user, own);
}

function entryNames(names: Names): EntryNames {
  return typeof names === 'string' ? { cluster: names, user: names, context: names } : names;
}

const kindOf = (list: ListName) => list.slice(0, -1) as keyof EntryNames;

function hasLabCertificate({ user }: Entry, own: Kubeconfig): boolean {
  return issuedBy(String(own.clusters?.[0]?.cluster?.[CA]), user?.[CERTIFICATE]) !== undefined;
}

class KubeconfigText {
  readonly #file: string;
  readonly #document: Document;
  /** Any further YAML documents in the file. kubectl only reads the first one. */
  readonly #further: readonly Document[];
  readonly #top: YAMLMap;
  readonly #lineEnd: string;

  constructor(text: string, file: string) {
    this.#file = file;
    this.#lineEnd = text.includes('\r\n') ? '\r\n' : '\n';
    const [first, ...further] = yamlDocuments(text.replaceAll('\r\n', '\n'), file);
    const document = first as Document;
    if (contentOf(document, file) === null)
      document.contents = document.createNode({ apiVersion: 'v1', kind: 'Config' });
    if (!isMap(document.contents))
      throw new UsageError(`${file} is not a kubeconfig: expected a YAML mapping`);
    this.#document = document;
    this.#further = further;
    this.#top = document.contents;
  }

  value(): Kubeconfig {
    return contentOf(this.#document, this.#file) as Kubeconfig;
  }

  entry(list: ListName, name: string | undefined): Entry | undefined {
    return [this.value()[list] ?? []].flat().find((entry) => entry?.name === name);
  }

  /** Adds the entries that are missing, and updates the cluster's address and CA. */
  complete(own: Kubeconfig, names: EntryNames): void {
    const { [CA]: ca, ...fields } = own.clusters?.[0]?.cluster ?? {};
    const cluster = this.entry('clusters', names.cluster)?.cluster ?? {};
    // kubectl rejects embedded CA data beside either of these fields.
    const hasOwnTrust = cluster['certificate-authority'] || cluster['insecure-skip-tls-verify'] === 'true';
    this.#merge('clusters', names.cluster, hasOwnTrust ? fields : { ...fields, [CA]: ca });

    // A certificate from another CA cannot work. It is usually left over from an earlier lab of the same
    // name.
    const entry = this.entry('users', names.user) ?? {};
    const isKept = entry.user?.[CERTIFICATE]
      ? hasLabCertificate(entry, own) && entry.user['client-key-data'] !== undefined
      : Object.keys(entry.user ?? {}).some((field) => /^(client-certificate|token|exec|auth-)/.test(field));
    if (!isKept) this.#merge('users', names.user, own.users?.[0]?.user ?? {});

    const { context } = this.entry('contexts', names.context) ?? {};
    this.#merge('contexts', names.context, {
      ...(!context?.cluster && { cluster: names.cluster }),
      ...(!context?.user && { user: names.user }),
    });
  }

  notePrevious(name: string, previous: string): void {
    this.#skipInHistory(name);
    const extensions = [{ name: PREVIOUS, extension: { name: previous } }];
    this.#merge('contexts', name, { extensions });
  }

  setNamespace(context: string, namespace: string): void {
    this.#merge('contexts', context, { namespace });
  }

  setCurrent(name: string): void {
    // Quote names such as "1" or "no", which YAML would otherwise not parse as strings.
    const node = this.#document.createNode(name);
    if (/^([^a-z]|(y|n|yes|no|on|off|true|false|null|)$)/i.test(name)) node.type = 'QUOTE_DOUBLE';
    this.#set(CURRENT, node);
  }

  /** Removes the entries with these names, and reports whether there were any. */
  remove(names: EntryNames): boolean {
    const isNamed = (list: ListName, item: unknown) =>
      isMap(item) && item.get('name') === names[kindOf(list)];
    if (!LISTS.some((list) => this.#list(list)?.items.some((item) => isNamed(list, item)))) return false;

    const previous = this.#skipInHistory(names.context);
    for (const list of LISTS) {
      const entries = this.#list(list);
      if (entries !== undefined) entries.items = entries.items.filter((item) => !isNamed(list, item));
    }
    if (this.value()[CURRENT] === names.context) this.setCurrent(previous);
    return true;
  }

  /**
   * Returns the context that was current before this one. Another lab's context may record this one as its
   * previous context, and then gets the returned one instead.
   */
  #skipInHistory(name: string): string {
    const contexts = this.value().contexts ?? [];
    const noted = previousOf(contexts.find((entry) => entry?.name === name));
    const previous = contexts.some((entry) => entry?.name === noted) ? (noted ?? '') : '';
    for (const [index, entry] of contexts.entries()) {
      if (previousOf(entry) !== name) continue;
      const place = entry.context?.extensions?.findIndex((each) => each.name === PREVIOUS);
      const node = this.#list('contexts')?.getIn(
        [index, 'context', 'extensions', place, 'extension', 'name'],
        true,
      );
      if (isScalar(node)) Object.assign(node, { value: previous, type: 'QUOTE_DOUBLE' });
    }
    return previous;
  }

  toString(): string {
    const options = { lineWidth: 0, indentSeq: false, flowCollectionPadding: false };
    const asJson = { defaultStringType: 'QUOTE_DOUBLE', doubleQuotedAsJSON: true, lineWidth: 80 } as const;
    const texts = [this.#document, ...this.#further].map((document) =>
      document.toString(this.#top.flow === true ? { ...options, ...asJson } : options),
    );
    return texts.join('').replaceAll('\n', this.#lineEnd);
  }

  /** Sets these fields of an entry, which is created if necessary. Extensions with other names are kept. */
  #merge(list: ListName, name: string, fields: Readonly<Record<string, unknown>>): void {
    const entries = this.#list(list) ?? new YAMLSeq();
    if (entries.items.length === 0) entries.flow = false;
    this.#set(list, entries);
    const isNamed = (item: unknown): item is YAMLMap => isMap(item) && item.get('name') === name;
    if (this.entry(list, name) === undefined) entries.items.push(this.#document.createNode({ name }));
    const entry = entries.items.find(isNamed);
    if (entry === undefined)
      throw new UsageError(`${this.#file}: ${list}: "${name}" must not use YAML aliases or merge keys`);

    const kind = kindOf(list);
    const had: Readonly<Record<string, unknown>> = this.entry(list, name)?.[kind] ?? {};
    if (!isMap(entry.get(kind))) entry.set(kind, this.#document.createNode(had));
    for (const [key, value] of Object.entries(fields)) {
      if (value === undefined || value === had[key]) continue;
      const isOther = (each: Entry) => !(value as Entry[]).some((added) => added.name === each.name);
      const others = key === 'extensions' ? ([had[key] ?? []].flat() as Entry[]).filter(isOther) : [];
      entry.setIn(
        [kind, key],
        this.#document.createNode(others.length > 0 ? others.concat(value as Entry[]) : value),
      );
    }
  }

  /** If a key is duplicated, the last one wins. */
  #pair(key: string): Pair | undefined {
    return this.#top.items.findLast((pair) => isScalar(pair.key) && pair.key.value === key);
  }

  #list(name: ListName): YAMLSeq | undefined {
    const value = this.#pair(name)?.value ?? undefined;
    if (isSeq(value)) return value;
    if ((this.value()[name] ?? undefined) === undefined) return undefined;
    throw new UsageError(`${this.#file}: ${name}: must be a list, without YAML aliases or merge keys`);
  }

  #set(key: string, node: unknown): void {
    const pair = this.#pair(key);
    if (pair === undefined) this.#top.items.push(this.#document.createPair(key, node));
    else pair.value = node;
  }
}

function previousOf(entry: Entry | undefined): string | undefined {
  return entry?.context?.extensions?.find(({ name }) => name === PREVIOUS)?.extension?.name;
}
