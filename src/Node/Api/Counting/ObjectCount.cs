using Google.Protobuf.Reflection;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Api.Counting;

/// <summary>The count of one message with all that is nested in it, in either encoding.</summary>
internal struct ObjectCount
{
    /// <summary>A message with its byte strings. A write is decoded again when it is applied, and gets a result for each operation.</summary>
    public const int BytesPerObject = 256;

    /// <summary>A number in a list that grows by doubling.</summary>
    public const int BytesPerNumber = 16;

    /// <summary>Only transactions nest without an end. No decoder accepts this depth, which protects the stack of the count.</summary>
    private const int MaxDepth = 400;

    private int _compares;
    private int _successOps;
    private int _failureOps;
    private int _nestedOps;

    public long Bytes { get; set; }

    /// <summary>The least <c>--max-txn-ops</c> that the validator accepts: a nested transaction gets what its parent leaves.</summary>
    private readonly int Ops => Math.Max(_compares, Math.Max(_successOps, _failureOps)) + _nestedOps;

    /// <exception cref="EtcdException">The message is nested too deeply.</exception>
    public static void RequireDepth(int depth)
    {
        if (depth > MaxDepth)
        {
            throw new EtcdException(EtcdErrors.TooManyOps);
        }
    }

    /// <summary>The number of a field of a transaction, and 0 for the fields of other messages.</summary>
    public static int TxnListOf(FieldDescriptor field) => field.ContainingType == TxnRequest.Descriptor ? field.FieldNumber : 0;

    /// <summary>Adds a message in a field of this one.</summary>
    /// <param name="txnList">See <see cref="TxnListOf"/>.</param>
    /// <exception cref="EtcdException">A transaction has too many operations.</exception>
    public void Add(int txnList, in ObjectCount nested, int maxTxnOps)
    {
        Bytes += BytesPerObject + nested.Bytes;
        _nestedOps = Math.Max(_nestedOps, nested.Ops);
        _compares += txnList == TxnRequest.CompareFieldNumber ? 1 : 0;
        _successOps += txnList == TxnRequest.SuccessFieldNumber ? 1 : 0;
        _failureOps += txnList == TxnRequest.FailureFieldNumber ? 1 : 0;
        if (Ops > maxTxnOps)
        {
            throw new EtcdException(EtcdErrors.TooManyOps);
        }
    }
}
