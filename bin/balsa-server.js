#!/usr/bin/env node
// What npm installs as `balsa-server`. On Linux, tools/postinstall.js replaces it with the file of that name.
import { createRequire } from 'node:module';

createRequire(import.meta.url)('../dist/bundle/main.cjs');
