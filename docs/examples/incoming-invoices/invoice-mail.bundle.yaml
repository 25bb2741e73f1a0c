name: invoice-mail
description: Books the e-invoices in a mail. A person gets whatever is stopped. See README.md.
inputs: {trigger: object}
steps:
  - id: found
    each: 'trigger.attachments[matches(item.name, "\\.(xml|pdf)$", "i")]'
    as: attachment
    concurrency: 20
    steps:
      - steps:
          - id: invoice
            einvoice.read: {file: =attachment.path}
            # Such as the terms of business.
            onError: {codes: [NO_INVOICE], steps: [{id: other, set: true}]}
          - if: invoice != null
            call: book-invoice
            with: {invoice: =invoice, original: =attachment.path}
        onError:
          - id: stopped
            title: Handle an invoice that was not booked
            approval: {groups: [bookkeeping]}
            with: {reason: =error.message, from: =trigger.from, subject: =trigger.subject, file: =attachment.path}
    collect: other = null
  - id: review
    if: not(list contains(found, true))
    title: Read a mail without an e-invoice
    approval: {groups: [bookkeeping]}
    with: {from: =trigger.from, subject: =trigger.subject, text: =trigger.text, raw: =trigger.raw}
