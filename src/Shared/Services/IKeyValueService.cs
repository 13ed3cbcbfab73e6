using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Shared.Services;

/// <summary>
/// Reads and writes keys. All methods throw <see cref="EtcdException"/> for expected failures, and <see cref="OperationCanceledException"/> if the call is
/// cancelled.
/// </summary>
public interface IKeyValueService
{
    ValueTask<RangeResponse> RangeAsync(RangeRequest request, CallContext context);

    ValueTask<PutResponse> PutAsync(PutRequest request, CallContext context);

    ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CallContext context);

    ValueTask<TxnResponse> TxnAsync(TxnRequest request, CallContext context);

    ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context);
}
