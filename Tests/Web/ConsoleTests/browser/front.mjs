// Serves the console's files from the source folders, and passes all else on to a server: pages can be tried
// and measured without a build. Usage: node front.mjs PORT PORT-OF-THE-SERVER; it ends with its input.

import { readFileSync } from 'node:fs';
import http from 'node:http';
import { gzipSync } from 'node:zlib';

import { assemble, manualPages } from '../site/site.mjs';

const [port, serverPort] = process.argv.slice(2).map(Number);
const types = { css: 'text/css', html: 'text/html', md: 'text/plain', mjs: 'text/javascript', svg: 'image/svg+xml' };
const agent = new http.Agent({ keepAlive: true });
const packed = new Map();
let site = assemble();

function content(path) {
    // Reloading the page shows changes.
    if (path === 'index.html') site = assemble();
    const text = manualPages.has(path) ? readFileSync(manualPages.get(path), 'utf8') : site.get(path);
    if (text && packed.get(path)?.text !== text) packed.set(path, { text, bytes: gzipSync(text) });
    return text && packed.get(path).bytes;
}

function serve(response, path, fields = {}) {
    const bytes = content(path);
    if (!bytes) return response.writeHead(404).end();
    const type = `${types[path.split('.').at(-1)]}; charset=utf-8`;
    return response.writeHead(200, { 'Content-Type': type, 'Content-Encoding': 'gzip', ...fields }).end(bytes);
}

function answer(request, response) {
    const { method, url: path, headers } = request;
    if (/^\/assets(\/[\w-]+)+\.\w+$/.test(path)) return serve(response, path.slice(1));
    const passed = http.request({ host: '127.0.0.1', port: serverPort, method, path, headers, agent }, reply => {
        if (/^\/(\?|$)/.test(path)) {
            reply.resume();
            serve(response, 'index.html', { 'Content-Security-Policy': reply.headers['content-security-policy'] });
        } else {
            response.writeHead(reply.statusCode, reply.headers);
            reply.on('error', () => response.destroy()).pipe(response);
        }
    });
    passed.on('error', () => response.destroy());
    response.on('close', () => response.writableFinished || passed.destroy());
    return request.pipe(passed);
}

http.createServer({ keepAliveTimeout: 60_000 }, answer).listen(port, '127.0.0.1');
process.stdin.on('end', () => process.exit()).resume();
