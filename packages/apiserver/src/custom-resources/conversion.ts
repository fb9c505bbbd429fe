import { type CustomResourceDefinition, groupVersion, type KubeObject } from '@kubelab/api';
import type { VersionConversion } from '@kubelab/api/server';
import { waitOutside } from '../request/outside-waits.ts';
import { type CallWebhook, convertByWebhook } from './conversion-webhook.ts';
import { schemaOf } from './schema.ts';
import { applySchemaDefaults, shape } from './shape.ts';

export function converterOf(
  crd: CustomResourceDefinition,
  version: string,
  callWebhook: CallWebhook,
): VersionConversion {
  const { group, versions, conversion } = crd.spec;
  const here = groupVersion(group, version);
  const storage = versions.find((one) => one.storage);
  const stored = groupVersion(group, storage?.name ?? version);
  const schemas = new Map(versions.map((one) => [groupVersion(group, one.name), schemaOf(one)]));
  const pruned = (object: KubeObject): KubeObject => {
    const schema = schemas.get(object.apiVersion ?? '');
    return schema === undefined
      ? object
      : (shape(schema, { ...object }, { isStored: true }).object as unknown as KubeObject);
  };
  // As in upstream, a read applies the defaults of the version in which the object is stored, and not those
  // of the requested version.
  const read = (object: KubeObject): KubeObject => {
    const copy = pruned(object);
    applySchemaDefaults(schemas.get(object.apiVersion ?? '') ?? {}, copy);
    copy.metadata.generation ||= 1;
    return copy;
  };
  const convert = async (
    objects: readonly KubeObject[],
    apiVersion: string,
  ): Promise<readonly KubeObject[]> => {
    const others = objects.filter((object) => object.apiVersion !== apiVersion);
    if (others.length === 0) return objects;
    const converted =
      conversion?.strategy === 'Webhook'
        ? await waitOutside(() => convertByWebhook(crd, others, apiVersion, callWebhook))
        : others.map((object) => ({ ...object, apiVersion }));
    const results = new Map(others.map((object, i) => [object, pruned(converted[i] ?? object)]));
    return objects.map((object) => results.get(object) ?? object);
  };
  return {
    // Any stored object may lack defaults or have unknown fields.
    sinceRevision: Number.POSITIVE_INFINITY,
    storedApiVersion: stored,
    asksWebhook: conversion?.strategy === 'Webhook',
    fromStored: (objects) => convert(objects.map(read), here),
    toStored: async (object) => (await convert([object], stored))[0] ?? object,
  };
}
