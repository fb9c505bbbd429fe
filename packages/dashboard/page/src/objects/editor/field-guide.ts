import type { Completion, CompletionContext, CompletionResult } from '@codemirror/autocomplete';
import { errorMessage } from '@kubelab/component-base/errors';
import { type FieldHelp, fieldsAt, type OpenApi } from '../../../../src/core/field-schema.ts';
import { type Cursor, cursorAt, ITEM } from '../../../../src/core/yaml-cursor.ts';
import { toYaml } from '../../../../src/core/yaml-text.ts';
import { ApiError, kube } from '../../api/http.ts';
import { commandLine } from '../../shell/command.tsx';
import { findKind, kinds } from '../kinds.ts';

/** The field under the cursor, or the reason why the schema is unknown. */
export type Explained = (FieldHelp & { readonly command: string }) | { readonly error: string };

const API_VERSION = /^([a-z0-9][a-z0-9.-]*\/)?v\d\w*$/;
const WORD = /[\w./-]*$/;
/** A CustomResourceDefinition can change while the editor is open. */
const FRESH_MS = { found: 60_000, failed: 2000 };

/** Completes and explains fields with the lab's OpenAPI documents, which include custom resources. */
export class FieldGuide {
  readonly #documents = new Map<string, Promise<OpenApi>>();

  async explain(text: string, offset: number): Promise<Explained | undefined> {
    const cursor = cursorAt(text, offset);
    const { apiVersion, kind, path, key } = cursor;
    if (key === undefined) return undefined;

    try {
      const field = (await this.#fieldsAt(cursor)).find(({ name }) => name === key);
      const resource = findKind(kinds.value, apiVersion, kind)?.singularName ?? kind.toLowerCase();
      const topic = [resource, ...path.filter((step) => step !== ITEM), key].join('.');
      const version = apiVersion !== 'v1' && `--api-version=${apiVersion}`;
      return field && { ...field, command: commandLine('kubectl', 'explain', topic, version) };
    } catch (error) {
      return { error: errorMessage(error) };
    }
  }

  async complete(context: CompletionContext): Promise<CompletionResult | null> {
    const { state, pos, explicit } = context;
    const cursor = cursorAt(state.doc.toString(), pos);
    const { from, text: word } = context.matchBefore(WORD) ?? { from: pos, text: '' };
    const isAtKey = cursor.key === undefined && from - state.doc.lineAt(pos).from === cursor.column;
    if ((word === '' && !explicit) || !(cursor.isInValue || isAtKey)) return null;

    const fields = await this.#fieldsAt(cursor).catch(() => {
      // The line below the editor reports the failure, and the object's type can still be completed.
      return [];
    });
    const options = cursor.isInValue ? valuesFor(cursor, fields) : keysFor(cursor, fields);
    return { from, options, validFor: /^[\w./-]*$/ };
  }

  async #fieldsAt({ apiVersion, kind, path }: Cursor): Promise<FieldHelp[]> {
    if (kind === '' || !API_VERSION.test(apiVersion)) return [];
    return fieldsAt(await (this.#documents.get(apiVersion) ?? this.#read(apiVersion)), kind, path);
  }

  #read(apiVersion: string): Promise<OpenApi> {
    const forgetAfter = (ms: number) => setTimeout(() => this.#documents.delete(apiVersion), ms);
    const document = kube<OpenApi>(
      `/openapi/v3/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}`,
    ).then(
      (found) => {
        forgetAfter(FRESH_MS.found);
        return found;
      },
      (error: unknown) => {
        forgetAfter(FRESH_MS.failed);
        if (error instanceof ApiError && error.code === 404) return {};
        throw error;
      },
    );
    this.#documents.set(apiVersion, document);
    return document;
  }
}

function keysFor({ path, siblings, column }: Cursor, fields: readonly FieldHelp[]): Completion[] {
  const indent = `\n${' '.repeat(column + 2)}`;
  const options = fields.map(({ name, type, description, isRequired }): Completion => {
    const after = type === 'object' ? indent : type.startsWith('[]') ? `${indent}- ` : ' ';
    const detail = isRequired ? `${type}, required` : type;
    return { label: name, apply: `${name}:${after}`, detail, info: description, boost: Number(isRequired) };
  });

  const basics = ['apiVersion', 'kind'].map((label) => ({ label, apply: `${label}: ` }));
  return (options.length === 0 && path.length === 0 ? basics : options).filter(
    ({ label }) => !siblings.includes(label),
  );
}

function valuesFor({ path, key, apiVersion, kind }: Cursor, fields: readonly FieldHelp[]): Completion[] {
  const values =
    path.length === 0 && key === 'kind'
      ? matching('apiVersion', apiVersion).map((each) => each.kind)
      : path.length === 0 && key === 'apiVersion'
        ? matching('kind', kind).map((each) => each.apiVersion)
        : (fields.find(({ name }) => name === key)?.values ?? []);
  return [...new Set(values)].map((value) => ({ label: toYaml(value).trim() }));
}

/** Returns the kinds that have this value, or all kinds if none has. */
function matching(field: 'apiVersion' | 'kind', value: string) {
  const found = kinds.value.filter((each) => each[field] === value);
  return found.length > 0 ? found : kinds.value;
}
