using Google.Protobuf;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>Deletes a key, or all keys with a prefix.</summary>
internal sealed class KeyDeleter(IKeyValueService keys)
{
    public async Task HandleAsync(RestCall call)
    {
        // An empty key would mean all keys, so a script with an empty variable could delete the whole store.
        call.RequireKey();
        IReadOnlyList<Compare> conditions = Preconditions.Of(call);
        DeleteRangeRequest request = new() { Key = ByteString.CopyFrom(call.Key), RangeEnd = ByteString.CopyFrom(call.RangeEnd) };
        if (conditions.Count > 0 && call.IsPrefix)
        {
            throw new ProblemException(400, "bad_tag", "If-Match and If-None-Match look at one key; delete a prefix without them, or in a transaction.");
        }

        (long deleted, long revision) = conditions.Count == 0 ? await DeleteAsync(request, call.Context) : await DeleteIfAsync(request, conditions, call.Context);
        if (deleted == 0 && !call.IsPrefix)
        {
            throw ValueReader.Missing(call.Key);
        }

        await JsonResponse.WriteAsync(call.Http, new DeletedKeysBody(deleted, revision));
    }

    private async ValueTask<(long Deleted, long Revision)> DeleteAsync(DeleteRangeRequest request, CallContext context)
    {
        DeleteRangeResponse response = await keys.DeleteRangeAsync(request, context);
        return (response.Deleted, response.Header.Revision);
    }

    private async ValueTask<(long Deleted, long Revision)> DeleteIfAsync(DeleteRangeRequest delete, IReadOnlyList<Compare> conditions, CallContext context)
    {
        TxnRequest request = new() { Compare = { conditions }, Success = { new RequestOp { RequestDeleteRange = delete } }, Failure = { Preconditions.ReadTag(delete.Key) } };
        TxnResponse response = await keys.TxnAsync(request, context);
        return response.Succeeded ? (response.Responses[0].ResponseDeleteRange.Deleted, response.Header.Revision) : throw Preconditions.Refusal(response);
    }
}
