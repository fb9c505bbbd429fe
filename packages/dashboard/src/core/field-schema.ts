/** Looks up fields in the OpenAPI v3 document of an API group version. */
import { fieldOf } from '@kubelab/inspect/recording';
import { ITEM } from './yaml-cursor.ts';

interface Schema {
  readonly $ref?: string;
  readonly allOf?: readonly Schema[];
  readonly type?: string;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly required?: readonly string[];
  readonly enum?: readonly unknown[];
  readonly 'x-kubernetes-group-version-kind'?: readonly { readonly kind: string }[];
}

export interface OpenApi {
  readonly components?: { readonly schemas?: Readonly<Record<string, Schema>> };
}

export interface FieldHelp {
  readonly name: string;
  /** Such as `string`, `object` or `[]object`. It is empty if several types are allowed. */
  readonly type: string;
  readonly description: string;
  readonly isRequired: boolean;
  /** The allowed values, if there are only a few. */
  readonly values: readonly unknown[];
}

/** Returns the fields of the map at `path`, in an object of the given kind. */
export function fieldsAt(document: OpenApi, kind: string, path: readonly string[]): FieldHelp[] {
  const schemas = document.components?.schemas ?? {};
  const resolve = (schema: Schema | boolean | undefined): Schema => {
    if (typeof schema !== 'object') return {};
    const name = (schema.$ref ?? schema.allOf?.[0]?.$ref)?.split('/').at(-1);
    return name === undefined ? schema : { ...schemas[name], ...schema };
  };
  const typeOf = (schema: Schema): string =>
    schema.type === 'array' ? `[]${resolve(schema.items).type ?? ''}` : (schema.type ?? '');

  let map = resolve(
    Object.values(schemas).find((each) =>
      each['x-kubernetes-group-version-kind']?.some((type) => type.kind === kind),
    ),
  );
  for (const step of path) {
    const property = fieldOf(map.properties, step) as Schema | undefined;
    map = resolve(step === ITEM ? map.items : (property ?? map.additionalProperties));
  }

  return Object.entries(map.properties ?? {}).map(([name, property]) => {
    const schema = resolve(property);
    return {
      name,
      type: typeOf(schema),
      description: schema.description ?? '',
      isRequired: map.required?.includes(name) === true,
      values: schema.enum ?? (schema.type === 'boolean' ? [true, false] : []),
    };
  });
}
