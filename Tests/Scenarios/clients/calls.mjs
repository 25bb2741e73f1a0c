// Node's clients: calls.mjs URL GRPC_URL. Prints what each saw, as JSON.
import { once } from 'node:events';
import http2 from 'node:http2';
import https from 'node:https';
import process from 'node:process';

const [url, grpcUrl] = process.argv.slice(2);
const live = `${url}/thalweg/v1/live`;
const seen = { fetch: await (await globalThis.fetch(live)).text() };

// Without ALPN.
const [response] = await once(https.get(live, { agent: false }), 'response');
seen.https = response.resume().statusCode;

const session = http2.connect(grpcUrl);
seen.healthy = 0;
for (let count = 0; count < 20; count++) {
  const path = '/grpc.health.v1.Health/Check';
  const call = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
  const [trailers] = await once(call.end(new Uint8Array(5)).resume(), 'trailers');
  if (trailers['grpc-status'] === '0') seen.healthy++;
}
session.close();
process.stdout.write(JSON.stringify(seen));
