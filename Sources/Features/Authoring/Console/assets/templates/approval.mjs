// The template "Ask for an approval".

const text = `name: purchase-approval
title: Purchase request
inputs:
  article: {type: string, description: What is to be bought.}
  amount: {type: number, description: What it costs.}
steps:
  - id: review
    title: Approve the purchase
    approval:
      roles: [admin]
      instructions: Please check whether the budget allows this.
    with:
      article: =article
      amount: =amount
  # After a rejection, no later step runs.
  - id: filed
    title: File the approved request
    object:
      action: put
      collection: purchases
      name: \${{ uuid() }}.json
      value:
        article: =article
        amount: =amount
`;

export default { name: 'approval', text: () => text };
