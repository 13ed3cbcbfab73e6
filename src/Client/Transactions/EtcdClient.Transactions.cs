using WebEtcd.Client.Calls;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client;

/// <content>Transactions.</content>
public sealed partial class EtcdClient
{
    /// <summary>Builds a transaction: <c>Transaction().If(…).Then(…).Else(…).CommitAsync()</c>. Only <c>CommitAsync</c> calls the cluster.</summary>
    public EtcdTransaction Transaction() => new(CommitAsync);

    private async Task<EtcdTransactionResult> CommitAsync(EtcdTransactionPlan plan, bool isRepeatable, CancellationToken cancellationToken)
    {
        TxnRequest request = plan.ToWire();
        TxnResponse answer = await _runner.RunAsync(
            new Operation("Txn", isRepeatable),
            Noted((endpoint, options) => endpoint.Keys.TxnAsync(request, options).ResponseAsync),
            cancellationToken).ConfigureAwait(false);
        return new EtcdTransactionResult(plan, answer);
    }
}
