import { type CustomResourceDefinition, groupVersion, type KubeObject } from '@kubelab/api';
import type { VersionConversion } from '@kubelab/api/server';
import { type CallWebhook, convertByWebhook } from './conversion-webhook.ts';
import type { Json, Schema } from './schema.ts';
import { applySchemaDefaults, shape } from './shape.ts';

export function converterOf(
  crd: CustomResourceDefinition,
  version: string,
  schema: Schema,
  revision: number,
  callWebhook: CallWebhook,
): VersionConversion {
  const { group, versions, conversion } = crd.spec;
  const here = groupVersion(group, version);
  const storage = versions.find((one) => one.storage);
  const stored = groupVersion(group, storage?.name ?? version);
  const storedSchema = storage?.schema?.openAPIV3Schema ?? schema;
  const convert = async (
    objects: readonly KubeObject[],
    apiVersion: string,
  ): Promise<readonly KubeObject[]> => {
    const others = objects.filter((object) => object.apiVersion !== apiVersion);
    if (others.length === 0) return objects;
    if (conversion?.strategy !== 'Webhook') return objects.map((object) => ({ ...object, apiVersion }));
    const converted = await convertByWebhook(crd, others, apiVersion, callWebhook);
    return objects.map((object) => {
      const at = others.indexOf(object);
      return at < 0 ? object : (converted[at] ?? object);
    });
  };
  return {
    sinceRevision: revision,
    storedApiVersion: stored,
    asksWebhook: conversion?.strategy === 'Webhook',
    fromStored: async (objects) => (await convert(objects, here)).map((object) => inShape(schema, object)),
    toStored: async (object) => {
      if (object.apiVersion === stored) return object;
      const [converted = object] = await convert([object], stored);
      return inShape(storedSchema, converted);
    },
  };
}

function inShape(schema: Schema, object: KubeObject): KubeObject {
  const shaped = shape(schema, object as unknown as Json, { isStored: true }).object;
  applySchemaDefaults(schema, shaped);
  return shaped as unknown as KubeObject;
}
