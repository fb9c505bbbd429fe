import assert from 'node:assert/strict';
import { test } from 'node:test';
import { idOfSymptom } from './accepted.ts';
import { OUTPUT } from './findings.ts';
import { cleanerOf, redactSymptom } from './redact.ts';
import type { Symptom } from './symptom.ts';

test("a symptom loses a Secret's values, and keeps its id", () => {
  const data = { a: btoa('planted-value'), b: btoa('workload') };
  const metadata = { name: 'db', uid: 'u', resourceVersion: '1', creationTimestamp: '' };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data };
  const cleaner = cleanerOf([{ initial: [secret], changes: [] }]);
  const symptoms: Symptom[] = [
    { type: 'workload-failed', message: `The workload failed.${OUTPUT}cannot use planted-value` },
    {
      type: 'field',
      object: 'ConfigMap db',
      field: 'data.url',
      actual: 'planted-value',
      message: 'It is planted-value',
    },
  ];

  for (const symptom of symptoms) {
    const redacted = redactSymptom(symptom, cleaner);
    assert.doesNotMatch(JSON.stringify(redacted), /planted/);
    assert.equal(idOfSymptom(redacted), idOfSymptom(symptom));
  }
});
