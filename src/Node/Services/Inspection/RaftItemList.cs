using System.Globalization;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Services.Inspection;

/// <summary>The operations of one entry. Lists the first operations, and counts those beyond the limit.</summary>
internal sealed class RaftItemList
{
    private const int MaxNoteLength = 300;
    private const long NoValue = -1;

    private readonly List<RaftLogItem> _items = [];

    public IReadOnlyList<RaftLogItem> Items => _items;

    public int OmittedCount { get; private set; }

    /// <summary>Adds an operation without a key.</summary>
    public void Add(string word, string note) => AddItem(() => new RaftLogItem(word, null, null, NoValue, Truncate(note)));

    public void Add(string word, ByteString key, ByteString rangeEnd, long valueBytes = NoValue, string note = "") => AddItem(() => new RaftLogItem(
        word, Truncate(key), rangeEnd.IsEmpty ? null : Truncate(rangeEnd), valueBytes, Truncate(note))
    {
        WholeKeyBytes = key.Length > RaftLogItem.MaxKeyBytes ? key.Length : 0,
    });

    public void Put(string word, PutRequest put)
    {
        string lease = put.IgnoreLease ? "keeps its lease" : put.Lease != 0 ? $"lease {QueueKey.Hex(put.Lease)}" : "";
        string value = put.IgnoreValue ? "keeps its value" : "";
        Add(word, put.Key, ByteString.Empty, put.IgnoreValue ? NoValue : put.Value.Length, string.Join(", ", new[] { value, lease }.Where(static text => text.Length > 0)));
    }

    public void Delete(string word, DeleteRangeRequest delete) => Add(word, delete.Key, delete.RangeEnd);

    /// <param name="prefix">Prefix for the word of each operation of a nested transaction.</param>
    public void Txn(TxnRequest txn, string prefix)
    {
        foreach (Compare compare in txn.Compare)
        {
            (string note, long bytes) = Describe(compare);
            Add(prefix + "if", compare.Key, compare.RangeEnd, bytes, note);
        }

        AddOperations(txn.Success, prefix + "then ");
        AddOperations(txn.Failure, prefix + "else ");
    }

    private void AddOperations(IEnumerable<RequestOp> operations, string prefix)
    {
        foreach (RequestOp operation in operations)
        {
            switch (operation.RequestCase)
            {
                case RequestOp.RequestOneofCase.RequestPut:
                    Put(prefix + "put", operation.RequestPut);
                    break;
                case RequestOp.RequestOneofCase.RequestDeleteRange:
                    Delete(prefix + "delete", operation.RequestDeleteRange);
                    break;
                case RequestOp.RequestOneofCase.RequestRange:
                    Add(prefix + "get", operation.RequestRange.Key, operation.RequestRange.RangeEnd);
                    break;
                case RequestOp.RequestOneofCase.RequestTxn:
                    // Only the sizes of a nested transaction are shown, because the result is a list and not a tree.
                    TxnRequest inner = operation.RequestTxn;
                    Add(prefix + "txn", $"of {inner.Compare.Count} compares, {inner.Success.Count} operations and {inner.Failure.Count} otherwise");
                    break;
            }
        }
    }

    private static (string Text, long ValueBytes) Describe(Compare compare)
    {
        string operatorText = compare.Result switch
        {
            Compare.Types.CompareResult.Equal => "=",
            Compare.Types.CompareResult.NotEqual => "!=",
            Compare.Types.CompareResult.Greater => ">",
            _ => "<",
        };
        (string target, string expected, long bytes) = compare.Target switch
        {
            Compare.Types.CompareTarget.Version => ("version", Format(compare.Version), NoValue),
            Compare.Types.CompareTarget.Create => ("create revision", Format(compare.CreateRevision), NoValue),
            Compare.Types.CompareTarget.Mod => ("mod revision", Format(compare.ModRevision), NoValue),
            Compare.Types.CompareTarget.Lease => ("lease", QueueKey.Hex(compare.Lease), NoValue),
            _ => ("value", "", compare.Value.Length),
        };
        return ($"{target} {operatorText} {expected}".TrimEnd(), bytes);
    }

    private static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static byte[] Truncate(ByteString bytes) => bytes.Span[..Math.Min(bytes.Length, RaftLogItem.MaxKeyBytes)].ToArray();

    private static string Truncate(string note) => note.Length > MaxNoteLength ? note[..MaxNoteLength] + "…" : note;

    private void AddItem(Func<RaftLogItem> createItem)
    {
        if (_items.Count < RaftLogEntry.MaxItems)
        {
            _items.Add(createItem());
        }
        else
        {
            OmittedCount++;
        }
    }
}
