/** Reads the objects of a manifest, as `kubectl apply -f` does. */
import { type Fields, fieldOf, isFields } from '@kubelab/inspect/recording';
import { Document, isNode, isSeq } from 'yaml';
import { SERVER_METADATA } from './merge-edit.ts';
import { lineAt, readDocuments, syntaxProblems, type TextProblem } from './yaml-text.ts';

export interface ManifestObject {
  readonly apiVersion: string;
  readonly kind: string;
  /** Empty if the server generates the name. */
  readonly name: string;
  readonly namespace: string | undefined;
  /** The object without the fields that the server sets, so that a copy of another object can be created. */
  readonly value: Fields;
  readonly document: Document;
  readonly line: number;
}

export function readManifest(text: string): { objects: ManifestObject[]; problems: TextProblem[] } {
  const problems = syntaxProblems(text);
  const objects: ManifestObject[] = [];
  if (problems.length > 0) return { objects, problems };

  for (const document of readDocuments(text).flatMap(itemsOf)) {
    const value: unknown = document.toJS();
    if (value === null) continue;

    const line = lineAt(text, document.contents?.range?.[0] ?? 0);
    const metadata = fieldOf(value, 'metadata');
    const [apiVersion, kind] = [textOf(value, 'apiVersion'), textOf(value, 'kind')];
    const name = textOf(metadata, 'name');
    const missing = [
      ...(apiVersion ? [] : ['apiVersion']),
      ...(kind ? [] : ['kind']),
      ...(name || textOf(metadata, 'generateName') ? [] : ['metadata.name']),
    ];
    if (missing.length > 0 || !isFields(value) || !isFields(metadata)) {
      problems.push({ line, text: `This object needs a string in ${missing.join(', ')}.` });
      continue;
    }

    const own = Object.entries(metadata).filter(([key]) => !SERVER_METADATA.includes(key));
    const namespace = textOf(metadata, 'namespace') || undefined;
    const sent = { ...value, metadata: Object.fromEntries(own) };
    objects.push({ apiVersion, kind, name, namespace, value: sent, document, line });
  }

  if (objects.length + problems.length === 0)
    problems.push({ line: undefined, text: 'The manifest contains no objects.' });
  return { objects, problems };
}

/** Returns the items of a `List`, which `kubectl get -o yaml` prints, or else the document itself. */
function itemsOf(document: Document): Document[] {
  const items = document.get('items');
  if (!String(document.get('kind')).endsWith('List') || !isSeq(items)) return [document];
  return items.items.filter(isNode).map((item) => new Document(item, { version: '1.1' }));
}

function textOf(value: unknown, key: string): string {
  const found = fieldOf(value, key);
  return typeof found === 'string' ? found : '';
}
