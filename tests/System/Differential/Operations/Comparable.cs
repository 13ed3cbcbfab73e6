using Google.Protobuf;
using WebEtcd.Shared.Protos;

namespace WebEtcd.SystemTests.Differential.Operations;

/// <summary>Removes from responses what differs between any two servers.</summary>
internal static class Comparable
{
    /// <summary>Returns the response as text. Changes the message.</summary>
    public static string Text(IMessage response)
    {
        switch (response)
        {
            case RangeResponse range:
                Strip(range.Header);
                break;
            case PutResponse put:
                Strip(put.Header);
                break;
            case DeleteRangeResponse delete:
                Strip(delete.Header);
                break;
            case TxnResponse txn:
                Strip(txn.Header);
                break;
            case CompactionResponse compaction:
                Strip(compaction.Header);
                break;
            case LeaseGrantResponse grant:
                Strip(grant.Header);
                break;
            case LeaseRevokeResponse revoke:
                Strip(revoke.Header);
                break;
            case LeaseTimeToLiveResponse life:
                Strip(life.Header);
                life.TTL = Math.Sign(life.TTL);
                Sort(life.Keys, key => key.ToBase64());
                break;
            case LeaseLeasesResponse leases:
                Strip(leases.Header);
                Sort(leases.Leases, lease => $"{lease.ID:D19}");
                break;
            case HashKVResponse hash:
                Strip(hash.Header);
                hash.Hash = 0;
                hash.HashRevision = 0;
                break;
        }

        return response.ToString() ?? "";
    }

    public static void Strip(ResponseHeader? header)
    {
        if (header is not null)
        {
            header.ClusterId = 0;
            header.MemberId = 0;
            header.RaftTerm = 0;
        }
    }

    private static void Sort<T>(ICollection<T> items, Func<T, string> by)
    {
        var sorted = items.OrderBy(by, StringComparer.Ordinal).ToList();
        items.Clear();
        foreach (T? item in sorted)
        {
            items.Add(item);
        }
    }
}
