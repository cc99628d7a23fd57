/** What stripe.ts uses of the `stripe` package. It is declared here, so that the client does not depend on that package. */

export interface StripeRefund {
  readonly id: string;
  readonly amount: number;
  readonly status: string | null;
  readonly metadata: Readonly<Record<string, string>> | null;
  readonly payment_intent: string | object | null;
  readonly balance_transaction: string | { readonly reporting_category: string } | null;
}

export interface StripeDispute {
  readonly status: string;
  readonly is_charge_refundable: boolean;
  readonly balance_transactions: readonly unknown[];
  readonly payment_method_details?: { readonly card?: { readonly case_type: string } };
}

export interface StripeError {
  readonly type?: string;
  readonly code?: string;
}

export interface StripeClient {
  readonly paymentIntents: {
    retrieve(id: string): Promise<{ amount: number; amount_received: number; currency: string }>;
  };
  readonly refunds: {
    list(params: { payment_intent: string; limit: number; expand: string[] }): AsyncIterable<StripeRefund>;
    create(
      params: { payment_intent: string; amount: number; metadata: Record<string, string> },
      options: { idempotencyKey: string; maxNetworkRetries: number },
    ): Promise<StripeRefund>;
  };
  readonly disputes: { list(params: { payment_intent: string }): AsyncIterable<StripeDispute> };
  readonly events: {
    list(params: {
      types: string[];
      limit: number;
      created: { gte: number };
    }): AsyncIterable<{ id: string; created: number; data: { object: unknown } }>;
  };
}
