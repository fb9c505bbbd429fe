/** Descriptions for `kubectl explain`. Each OpenAPI document rereads them, so they do not stay in memory. */
import { OWN_TEXTS } from './own-texts.ts';
import type { Descriptions } from './schemas.ts';
import { type Texts, upstreamTexts } from './upstream-texts.ts';

/** The kinds that supply the descriptions of `apiVersion` and `kind`, and of `metadata`. */
const STATUS = 'io.k8s.apimachinery.pkg.apis.meta.v1.Status';
const ANY_OBJECT = 'io.k8s.api.scheduling.v1.PriorityClass';

/** Neither npm package describes this type. */
const QUANTITY = 'io.k8s.apimachinery.pkg.api.resource.Quantity';
const QUANTITY_TEXT =
  'A Quantity is a number with an optional decimal suffix (n, u, m, k, M, G, T, P, E), binary suffix ' +
  '(Ki, Mi, Gi, Ti, Pi, Ei) or exponent (e3). For example, 500m is 0.5, 1k is 1000 and 1Ki is 1024. ' +
  'More info: https://kubernetes.io/docs/reference/kubernetes-api/common-definitions/quantity/';

export const goPackageOf = (id: string): string => id.slice(0, id.lastIndexOf('.'));

/** A version that lacks a text takes it from the first of these that has it. */
const OTHER_VERSIONS = ['v1', 'v1beta2', 'v1beta1'];

/** Returns a lookup that reads the descriptions of each API version on first use. */
export function readDescriptions(ownTexts = OWN_TEXTS): Descriptions {
  const read = new Map<string, Texts>();
  const textOf = (id: string, field = ''): string | undefined => {
    const [type = '', version = '', ...reversed] = id.split('.').reverse();
    const own = ownTexts[reversed[0] ?? '']?.[type]?.[field];
    if (own !== undefined) return own;

    const group = reversed.reverse().join('.');
    for (const candidate of [version, ...OTHER_VERSIONS]) {
      const text = read.getOrInsertComputed(`${group}.${candidate}`, upstreamTexts)[
        field ? `${type}.${field}` : type
      ];
      if (text !== undefined) return text;
    }
    return undefined;
  };
  const commonText = (id: string, field: string): string | undefined => {
    if (field === 'metadata') return textOf(`${ANY_OBJECT}${id.endsWith('List') ? 'List' : ''}`, 'metadata');
    return field === 'apiVersion' || field === 'kind' ? textOf(STATUS, field) : undefined;
  };
  return {
    ofDefinition: (id) => (id === QUANTITY ? QUANTITY_TEXT : textOf(id)),
    ofField: (id, field) => textOf(id, field) ?? commonText(id, field),
  };
}

export type ObjectDescriptions = Readonly<
  Record<'apiVersion' | 'kind' | 'metadata' | 'listMetadata', string>
>;

/** A process-wide cache of the descriptions of `apiVersion`, `kind` and `metadata`. */
let ofObjects: ObjectDescriptions | undefined;

/** Returns the descriptions of `apiVersion`, `kind` and `metadata`, for kinds that are not built in. */
export function objectDescriptions(): ObjectDescriptions {
  if (ofObjects !== undefined) return ofObjects;
  const descriptions = readDescriptions();
  const textOf = (field: string, suffix = '') => descriptions.ofField(`${ANY_OBJECT}${suffix}`, field) ?? '';
  return (ofObjects = {
    apiVersion: textOf('apiVersion'),
    kind: textOf('kind'),
    metadata: textOf('metadata'),
    listMetadata: textOf('metadata', 'List'),
  });
}
