using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Audit;

/// <summary>Writes the subject of requests about keys, leases, locks and elections; never values.</summary>
internal static class KeySubjects
{
    /// <param name="response">Null if the request failed.</param>
    /// <param name="leaseKeys">Number of keys that a revoked lease had.</param>
    /// <returns>Returns false if the request is about something else.</returns>
    public static bool TryWrite(AuditLine line, object request, object? response, long leaseKeys, IRevisionStore revisions)
    {
        switch (request)
        {
            case PutRequest put:
                line.Key("key", put.Key.Span);
                WriteLease(line, put.Lease);
                break;
            case DeleteRangeRequest delete:
                WriteRange(line, delete.Key.Span, delete.RangeEnd.Span);
                break;
            case RangeRequest range:
                WriteRange(line, range.Key.Span, range.RangeEnd.Span);
                break;
            case TxnRequest txn:
                TxnSubject.Write(line, txn, response as TxnResponse);
                break;
            case WatchCreateRequest watch:
                WriteRange(line, watch.Key.Span, watch.RangeEnd.Span);
                break;
            case CompactionRequest compaction:
                line.Number("compact_revision", compaction.Revision);
                break;
            case LeaseGrantRequest grant:
                WriteLease(line, (response as LeaseGrantResponse)?.ID ?? grant.ID);
                line.Number("ttl", grant.TTL);
                break;
            case LeaseRevokeRequest revoke:
                WriteLease(line, revoke.ID);
                break;
            case LeaseKeepAliveRequest renewal:
                WriteLease(line, renewal.ID);
                break;
            case LeaseTimeToLiveRequest lookup:
                WriteLease(line, lookup.ID);
                break;
            default:
                if (!TryWriteQueue(line, request, response))
                {
                    return false;
                }

                break;
        }

        if (response is not null)
        {
            WriteDeleted(line, request, response, leaseKeys, revisions);
        }

        return true;
    }

    /// <summary>Returns the revision that a request created or read; 0 for a request without a revision.</summary>
    public static long RevisionOf(object? response, long leaseKeys) => response switch
    {
        PutResponse put => put.Header.Revision,
        DeleteRangeResponse delete => delete.Header.Revision,
        TxnResponse txn => txn.Header.Revision,
        RangeResponse range => range.Header?.Revision ?? 0,
        IAuditedResponse answer => answer.Header.Revision,
        LeaseRevokeResponse revoke when leaseKeys > 0 => revoke.Header.Revision,
        LockResponse lockResponse => lockResponse.Header.Revision,
        UnlockResponse unlock => unlock.Header.Revision,
        CampaignResponse campaign => campaign.Header.Revision,
        ProclaimResponse proclaim => proclaim.Header.Revision,
        ResignResponse resign => resign.Header.Revision,
        LeaderResponse leader => leader.Header.Revision,
        _ => 0,
    };

    private static bool TryWriteQueue(AuditLine line, object request, object? response)
    {
        switch (request)
        {
            case LockRequest lockRequest:
                line.Key("key", ((response as LockResponse)?.Key ?? lockRequest.Name).Span);
                WriteLease(line, lockRequest.Lease);
                return true;
            case UnlockRequest unlock:
                line.Key("key", unlock.Key.Span);
                return true;
            case CampaignRequest campaign:
                line.Key("key", ((response as CampaignResponse)?.Leader.Key ?? campaign.Name).Span);
                WriteLease(line, campaign.Lease);
                return true;
            case ProclaimRequest proclaim:
                line.Key("key", proclaim.Leader is null ? default : proclaim.Leader.Key.Span);
                return true;
            case ResignRequest resign:
                line.Key("key", resign.Leader is null ? default : resign.Leader.Key.Span);
                return true;
            case LeaderRequest lookup:
                line.Key("key", lookup.Name.Span);
                return true;
            default:
                return false;
        }
    }

    private static void WriteDeleted(AuditLine line, object request, object response, long leaseKeys, IRevisionStore revisions)
    {
        var deleted = new DeletedKeys(revisions, RevisionOf(response, leaseKeys));
        switch (request)
        {
            case DeleteRangeRequest delete:
                deleted.Add(delete, (DeleteRangeResponse)response);
                break;
            case TxnRequest txn:
                deleted.Add(txn, (TxnResponse)response);
                break;
            case LeaseRevokeRequest:
                deleted.Add(leaseKeys);
                break;
            case UnlockRequest unlock:
                deleted.AddIfDeleted(unlock.Key);
                break;
            case ResignRequest resign:
                deleted.AddIfDeleted(resign.Leader.Key);
                break;
            default:
                return;
        }

        deleted.Write(line);
    }

    private static void WriteRange(AuditLine line, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        line.Key("key", key);
        line.Key("range_end", rangeEnd);
    }

    private static void WriteLease(AuditLine line, long id)
    {
        if (id != 0)
        {
            line.Text("lease", QueueKey.Hex(id));
        }
    }
}
