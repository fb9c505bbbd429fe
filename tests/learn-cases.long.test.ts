await import('./learn.e2e.test.ts');
