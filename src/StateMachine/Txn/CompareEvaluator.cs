using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using Result = WebEtcd.Shared.Protos.Compare.Types.CompareResult;
using Target = WebEtcd.Shared.Protos.Compare.Types.CompareTarget;

namespace WebEtcd.StateMachine.Txn;

/// <summary>
/// Evaluates the compares of a transaction, all against the state before the transaction. For a missing key, all numbers compare as 0, and a compare of the
/// value is false.
/// </summary>
internal static class CompareEvaluator
{
    private static readonly KeyValue _missingKey = new();

    /// <summary>Evaluates the transaction and all transactions nested in it.</summary>
    public static ResolvedTxn Resolve(TxnRequest request, in TxnView view)
    {
        bool succeeded = true;
        for (int i = 0; i < request.Compare.Count && succeeded; i++)
        {
            succeeded = IsTrue(request.Compare[i], view);
        }

        IList<RequestOp> ops = succeeded ? request.Success : request.Failure;
        List<ResolvedTxn>? nested = null;
        foreach (RequestOp op in ops)
        {
            if (op.RequestTxn is { } inner)
            {
                (nested ??= []).Add(Resolve(inner, view));
            }
        }

        return new ResolvedTxn(succeeded, ops, nested ?? (IReadOnlyList<ResolvedTxn>)[]);
    }

    private static bool IsTrue(Compare compare, in TxnView view)
    {
        bool needsRecord = compare.Target is Target.Value or Target.Lease;
        if (compare.RangeEnd.IsEmpty && !needsRecord && view.TryGetNewest(compare.Key, out KeyState state))
        {
            return Matches(compare.Result, CompareTarget(compare, state.Version, state.Created, state.Newest.Main));
        }

        var request = new RangeRequest { Key = compare.Key, RangeEnd = compare.RangeEnd, KeysOnly = !needsRecord, MayOmitLeases = true };
        if (needsRecord && RangeAnswer.Fits(request))
        {
            return IsTrueForRecords(compare, request, view);
        }

        if (view.Range(request, out RangeResponse response) is not null)
        {
            return false;
        }

        if (response.Kvs.Count == 0)
        {
            return compare.Target != Target.Value && Matches(compare.Result, CompareTarget(compare, _missingKey));
        }

        foreach (KeyValue keyValue in response.Kvs)
        {
            if (!Matches(compare.Result, CompareTarget(compare, keyValue)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Reads the range in pieces, since its values together may be larger than the memory.</summary>
    private static bool IsTrueForRecords(Compare compare, RangeRequest request, in TxnView view)
    {
        var records = new RecordComparison(compare);
        try
        {
            using RangeAnswer answer = view.Open(request);
            while (records.AllMatch && answer.MoveNext())
            {
                answer.Read(records);
            }
        }
        catch (EtcdException)
        {
            // The revision was compacted meanwhile, so the transaction starts again.
            return false;
        }

        return records.HasAny ? records.AllMatch : compare.Target != Target.Value && Matches(compare.Result, CompareTarget(compare, _missingKey));
    }

    private static int CompareTarget(Compare compare, KeyValue keyValue) => compare.Target switch
    {
        Target.Value => keyValue.Value.Span.SequenceCompareTo(compare.Value.Span),
        Target.Lease => keyValue.Lease.CompareTo(compare.Lease),
        _ => CompareTarget(compare, keyValue.Version, keyValue.CreateRevision, keyValue.ModRevision),
    };

    /// <summary>
    /// Compares a number of the key with the operand. If the request sets only the operand of another target, the operand is 0, as in etcd's generated code.
    /// Unknown targets compare as equal.
    /// </summary>
    private static int CompareTarget(Compare compare, long version, long created, long modified) => compare.Target switch
    {
        Target.Version => version.CompareTo(compare.Version),
        Target.Create => created.CompareTo(compare.CreateRevision),
        Target.Mod => modified.CompareTo(compare.ModRevision),
        _ => 0,
    };

    private static bool Matches(Result result, int order) => result switch
    {
        Result.Equal => order == 0,
        Result.NotEqual => order != 0,
        Result.Greater => order > 0,
        Result.Less => order < 0,
        _ => true,
    };

    /// <summary>Compares the values or the leases of records.</summary>
    private sealed class RecordComparison(Compare compare) : IKeyValueVisitor
    {
        public bool HasAny { get; private set; }

        public bool AllMatch { get; private set; } = true;

        public void Visit(in KeyValueView keyValue)
        {
            int order = compare.Target == Target.Value
                ? keyValue.Value.SequenceCompareTo(compare.Value.Span)
                : keyValue.Lease.CompareTo(compare.Lease);
            HasAny = true;
            AllMatch &= Matches(compare.Result, order);
        }
    }
}

/// <summary>A transaction after the evaluation of its compares: the operations to execute, and its nested transactions in order.</summary>
internal sealed record ResolvedTxn(bool Succeeded, IList<RequestOp> Ops, IReadOnlyList<ResolvedTxn> Nested);

/// <summary>The store at the revision before a transaction, for its compares and checks.</summary>
internal readonly struct TxnView(MvccStore store, long revision)
{
    public long Revision { get; } = revision;

    public long CompactedRevision => store.CompactedRevision;

    /// <summary>False if the revision was compacted meanwhile.</summary>
    public bool IsValid => Revision >= store.CompactedRevision;

    public bool Exists(ByteString key)
    {
        using (store.Gate.Enter())
        {
            return store.Index.TryGet(key.Span, out KeyState state) && state.TryFind(Revision, out _);
        }
    }

    /// <summary>
    /// The state of a key that has not changed since the revision. It contains creation revision, version and revision, so the record need not be read.
    /// </summary>
    public bool TryGetNewest(ByteString key, out KeyState state)
    {
        using (store.Gate.Enter())
        {
            return store.Index.TryGet(key.Span, out state) && state.IsLive && state.Newest.Main <= Revision;
        }
    }

    /// <summary>Starts to read a range in pieces. Sets the revision of the request.</summary>
    public RangeAnswer Open(RangeRequest request)
    {
        request.Revision = Revision;
        return store.OpenRange(request);
    }

    public EtcdError? Range(RangeRequest request, out RangeResponse response, IReadMeter? meter = null) =>
        store.Reader.Read(request, Revision, out response, meter);
}
