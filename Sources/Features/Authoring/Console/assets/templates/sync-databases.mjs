// The template "Keep two databases in step".

const text = `name: sync-databases
steps:
  - id: copied
    sync:
      from:
        connection: erp
        table: customer
      to:
        connection: shop
        table: customer
    # A sync goes on after its last batch, so trying again is harmless.
    retry: {maxDuration: 1h, maxDelay: 1m}
outputs:
  inserted: =copied.inserted
  updated: =copied.updated
`;

export default { name: 'sync-databases', text: () => text };
