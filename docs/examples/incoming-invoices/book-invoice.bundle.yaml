name: book-invoice
description: Checks an invoice against its supplier, has it approved, and writes its DATEV bookings. See README.md.
inputs: {invoice: object, original: string}
steps:
  - {id: seller, set: '=get or else(invoice.seller.vatId, get or else(invoice.seller.taxNumber, invoice.seller.name))'}
  - id: supplier
    object: {action: get, collection: suppliers, name: =seller}
    onError:
      codes: [NOT_FOUND]
      steps:
        - fail: {code: UNKNOWN_SUPPLIER, message: "The supplier ${{ seller }} is not known."}
  - id: newAccounts
    set: =invoice.payments[account != null and not(list contains(supplier.value.ibans, account))].account
  - if: count(newAccounts) > 0
    fail:
      code: CHANGED_ACCOUNT
      message: "The bank account ${{ newAccounts[1] }} is new. Call the supplier on a number that you know."
  - if: >
      invoice.currency != "EUR" or invoice.totals.prepaid != 0 or invoice.totals.rounding != 0
      or sum(for entry in invoice.taxes return entry.net + entry.tax) != invoice.totals.gross
      or (some entry in invoice.taxes satisfies entry.category != "S" or not(entry.rate in (7, 19)))
    fail: {code: UNUSUAL, message: "Only invoices in euros at 7 or 19 %, without prepayment or rounding, are booked."}

  # Only one run can create this object, so a copy also stops while the first invoice waits for its approval.
  - id: claim
    object:
      action: put
      collection: invoices
      name: "${{ supplier.value.account }}-${{ invoice.kind }}-${{ invoice.number }}"
      path: =original
      overwrite: false
    onError:
      codes: [CONFLICT]
      steps:
        - fail: {code: DUPLICATE, message: "${{ invoice.number }} of ${{ invoice.seller.name }} has come before."}
  - id: check
    title: Approve an invoice
    approval: {groups: [purchasing], form: approve-invoice}
    with: {invoice: =invoice}
    onError:
      codes: [REJECTED]
      steps:
        # A corrected invoice may have the same number.
        - {id: release, object: {action: delete, document: =claim.document}}
        - fail: {code: REJECTED, message: "${{ invoice.number }} was rejected: ${{ error.message }}"}

  - id: bookings
    set: >
      =for entry in invoice.taxes[net + tax != 0] return {
        amount: (entry.net + entry.tax) * (if invoice.kind = "credit-note" then -1 else 1),
        side: "H",
        account: supplier.value.account,
        contraAccount: supplier.value.expenseAccount,
        taxKey: if entry.rate = 19 then 9 else 8,
        date: invoice.date,
        dueDate: invoice.dueDate,
        document: substring(replace(invoice.number, "[^A-Za-z0-9/-]", "-"), 1, 36),
        text: invoice.seller.name
      }
  - id: batch
    accounting.export:
      from: {rows: =bookings}
      file: "object://datev/EXTF_${{ supplier.value.account }}_${{ claim.objectKey }}.csv"
      consultant: 29098
      client: 55003
      fiscalYearStart: "${{ substring(invoice.date, 1, 4) }}-01-01"
      chart: "03"
outputs: {batch: =batch.path}
