import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OpenLab } from '@kubelab/lab';
import { testPlan } from '@kubelab/lab/testing';
import { findPodFiles } from './evict.ts';

const stoppedLab = (driver: 'docker' | 'hollow') =>
  ({ plan: testPlan({ driver, nodes: 1 }), driver: { status: async () => new Map() } }) as unknown as OpenLab;

test('evict names the stopped nodes that it cannot search', async () => {
  await assert.rejects(findPodFiles(stoppedLab('docker'), 'shop', 'web'), {
    message: 'no running node has files of pod shop/web, and node-1 could not be searched',
    hint: /kubelab start/,
  });
});

test('evict does not advise starting hollow nodes, which have no files', async () => {
  await assert.rejects(findPodFiles(stoppedLab('hollow'), 'shop', 'web'), {
    message: 'no node has files of pod shop/web',
  });
});
