// ESLint's rules for the files that javascript.sh passes. Patterns are relative to the top of
// the checkout. Layout is Prettier's job.
import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  {
    linterOptions: { reportUnusedDisableDirectives: 'error' },
    rules: {
      eqeqeq: ['error', 'always', { null: 'ignore' }],
      'no-unused-vars': ['error', { argsIgnorePattern: '^_', ignoreRestSiblings: true }],
      'no-var': 'error',
      'prefer-const': 'error',
    },
  },
  { files: ['console/**'], languageOptions: { globals: globals.browser } },
  { ignores: ['console/**'], languageOptions: { globals: globals.node } },
  // These tests hand functions to a page, where they run.
  { files: ['test/console/**'], languageOptions: { globals: globals.browser } },
  // An actor is a script whose top-level functions the hub calls.
  {
    files: ['examples/actors/*.js', 'examples/*/pipelines/**/*.js'],
    languageOptions: { sourceType: 'script' },
  },
  { files: ['test/sdk/**/*.js', '**/testdata/*.js'], languageOptions: { sourceType: 'commonjs' } },
];
