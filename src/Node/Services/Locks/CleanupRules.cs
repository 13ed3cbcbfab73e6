using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Services.Locks;

/// <summary>How a Lock or Campaign call got its key. All calls with the same name and lease share one key.</summary>
internal enum KeySource
{
    /// <summary>The call has created the key. No other call can return it without writing it first.</summary>
    Created,

    /// <summary>The key existed. An earlier call may return it, without another write, as soon as it is at the head.</summary>
    Found,
}

/// <summary>
/// Decides whether a call that has failed or was cancelled deletes its key. It must never delete a key that another call returns as held.
/// The conditions are compares of the deleting transaction, because that can be applied at any later time. A key that stays ends with its lease.
/// </summary>
internal static class CleanupRules
{
    public static TxnRequest CleanupOf(Candidate candidate)
    {
        var delete = new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = candidate.Key } };
        return new TxnRequest
        {
            Compare = { IsLastWriter(candidate) },
            Success = { candidate.Source == KeySource.Created ? delete : UnlessAtHead(candidate, delete) },
        };
    }

    /// <summary>False once another call has taken the key over, and also if the key was deleted and created again.</summary>
    private static Compare IsLastWriter(Candidate candidate) => LeaseQueue.ModifiedAt(candidate.Key, candidate.WrittenRevision);

    /// <summary>New keys join at the end, so a key that is not at the head now has never been held.</summary>
    private static RequestOp UnlessAtHead(Candidate candidate, RequestOp operation)
    {
        var noKeyIsOlder = new Compare
        {
            Key = candidate.Prefix,
            RangeEnd = LeaseQueue.EndOf(candidate.Prefix),
            Target = Compare.Types.CompareTarget.Create,
            Result = Compare.Types.CompareResult.Greater,
            CreateRevision = candidate.Revision - 1,
        };
        return new RequestOp { RequestTxn = new TxnRequest { Compare = { noKeyIsOlder }, Failure = { operation } } };
    }
}
