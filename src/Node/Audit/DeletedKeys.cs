using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Audit;

/// <summary>
/// Lists the keys that a request deleted. The request contains only a range or a lease, so the keys are read from the records of its revision. There, the
/// changes are numbered in the order of the request.
/// </summary>
internal sealed class DeletedKeys(IRevisionStore revisions, long revision)
{
    private const int MaxKeys = 100;

    private readonly List<ReadOnlyMemory<byte>> _keys = [];
    private long _deletedCount;
    private long _nextChange;

    public void Write(AuditLine line)
    {
        line.Keys("deleted", _keys);
        if (_deletedCount > _keys.Count)
        {
            line.Number("deleted_left_out", _deletedCount - _keys.Count);
        }
    }

    /// <summary>Adds the keys of the next changes of the revision, which are all deletions.</summary>
    public void Add(long count)
    {
        for (long i = 0; i < Math.Min(count, MaxKeys) && _keys.Count < MaxKeys; i++)
        {
            // A compaction may have deleted the record already.
            if (revisions.TryRead(new Revision(revision, _nextChange + i), out RevisionRecord record) && record.IsTombstone)
            {
                _keys.Add(record.KeyValue.Key.Memory);
            }
        }

        _deletedCount += count;
        _nextChange += count;
    }

    /// <summary>Adds the keys that one operation deleted: the next changes of the revision.</summary>
    public void Add(DeleteRangeRequest request, DeleteRangeResponse response)
    {
        if (request.RangeEnd.IsEmpty && response.Deleted == 1 && _keys.Count < MaxKeys)
        {
            _keys.Add(request.Key.Memory);
            _deletedCount++;
            _nextChange++;
        }
        else
        {
            Add(response.Deleted);
        }
    }

    /// <summary>Adds the key if this revision deleted it. If there was nothing to delete, the revision belongs to another request.</summary>
    public void AddIfDeleted(ByteString key)
    {
        if (revisions.TryRead(new Revision(revision, 0), out RevisionRecord record) && record.IsTombstone && record.KeyValue.Key == key)
        {
            _keys.Add(key.Memory);
            _deletedCount++;
        }
    }

    public void Add(TxnRequest request, TxnResponse response)
    {
        foreach ((RequestOp operation, ResponseOp result) in (response.Succeeded ? request.Success : request.Failure).Zip(response.Responses))
        {
            switch (operation.RequestCase)
            {
                case RequestOp.RequestOneofCase.RequestPut:
                    _nextChange++;
                    break;
                case RequestOp.RequestOneofCase.RequestDeleteRange:
                    Add(operation.RequestDeleteRange, result.ResponseDeleteRange);
                    break;
                case RequestOp.RequestOneofCase.RequestTxn:
                    Add(operation.RequestTxn, result.ResponseTxn);
                    break;
                default:
                    break;
            }
        }
    }
}
