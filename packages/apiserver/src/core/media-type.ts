import { acceptedClauses, type MediaType } from '@kubelab/component-base/media-type';

/**
 * The result of content negotiation. `format` is the encoding, and `as` selects the whole object, a Table or
 * only the metadata.
 */
export interface Negotiated {
  readonly format: 'json' | 'yaml' | 'protobuf';
  readonly as: 'object' | 'table' | 'metadata';
  /** The Content-Type of the response. */
  readonly contentType: string;
  readonly version: 'v1' | 'v1beta1';
  /** Whether the client asked for a PartialObjectMetadataList. */
  readonly isOfList?: boolean;
}

const JSON_OBJECT: Negotiated = {
  format: 'json',
  as: 'object',
  contentType: 'application/json',
  version: 'v1',
};

/** The formats that a resource supports. */
export interface Forms {
  /**
   * Whether objects of this kind can be encoded as protobuf. Custom resources support protobuf only in
   * metadata-only responses. Tables are never encoded as protobuf.
   */
  readonly hasMessages: boolean;
  /** Whether the resource has a table form. Reviews and bindings, which can only be created, do not. */
  readonly hasTable: boolean;
}

const EVERY_FORM: Forms = { hasMessages: true, hasTable: true };

/**
 * Returns the supported format that the client prefers. Returns undefined if there is none, which results in
 * a 406 response.
 */
export function negotiate(accept: string | undefined, forms = EVERY_FORM): Negotiated | undefined {
  if (accept === undefined || accept.trim() === '') return JSON_OBJECT;
  for (const clause of acceptedClauses(accept)) {
    const found = fromClause(clause);
    if (found !== undefined && isAmong(forms, found)) return found;
  }
  return undefined;
}

function isAmong({ hasMessages, hasTable }: Forms, { format, as }: Negotiated): boolean {
  if (as === 'table') return hasTable && format !== 'protobuf';
  return as === 'metadata' || format !== 'protobuf' || hasMessages;
}

function fromClause({ type, params }: MediaType): Negotiated | undefined {
  const format = formatOf(type);
  if (format === undefined) return undefined;
  const base = TYPE_OF_FORMAT[format];
  const as = params['as'];
  if (as === undefined && params['g'] === undefined && params['v'] === undefined)
    return { ...JSON_OBJECT, format, contentType: base };
  const version = params['v'];
  if (params['g'] !== 'meta.k8s.io' || (version !== 'v1' && version !== 'v1beta1')) return undefined;
  const contentType = format === 'protobuf' ? base : `${base};as=${as};v=${version};g=meta.k8s.io`;
  if (as === 'Table') return { format, as: 'table', contentType, version };
  if (as === 'PartialObjectMetadata' || as === 'PartialObjectMetadataList') {
    return { format, as: 'metadata', contentType, version, isOfList: as.endsWith('List') };
  }
  return undefined;
}

const TYPE_OF_FORMAT = {
  json: 'application/json',
  yaml: 'application/yaml',
  protobuf: 'application/vnd.kubernetes.protobuf',
} as const;

function formatOf(type: string): Negotiated['format'] | undefined {
  switch (type) {
    case TYPE_OF_FORMAT.protobuf:
      return 'protobuf';
    case 'application/json':
    case 'application/*':
    case '*/*':
    case '*':
      return 'json';
    case 'application/yaml':
    case 'application/x-yaml':
    case 'text/yaml':
      return 'yaml';
    default:
      return undefined;
  }
}

/** Returns the supported media types, for use in error messages. */
export function acceptedTypes(hasMessages: boolean): readonly string[] {
  const { json, yaml, protobuf } = TYPE_OF_FORMAT;
  return hasMessages ? [json, yaml, protobuf] : [json, yaml];
}
