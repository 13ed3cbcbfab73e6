using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Transaction;

/// <summary>A transaction of the page as a call of <c>/api/v1/txn</c>. Each of its ranges is one key or a prefix.</summary>
internal static class TxnCurl
{
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Writes the command; null if the transaction deletes all keys.</summary>
    public static string? Write(TxnRequest request, ClientCommands commands)
    {
        if (request.Success.Concat(request.Failure).Any(op => op.RequestDeleteRange is { } deletion && IsAllKeys(deletion.RangeEnd, deletion.Key)))
        {
            return null;
        }

        string?[] parts = [List("if", request.Compare.Select(Of)), List("then", request.Success.Select(Of)), List("else", request.Failure.Select(Of))];
        string body = "{\n" + string.Join(",\n", parts.OfType<string>()) + "\n}";

        // JSON escapes control characters, so only the quote needs care.
        return $"{commands.Curl("txn")} -d '{body.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }

    private static bool IsAllKeys(ByteString rangeEnd, ByteString key) => key.Span is [0] && rangeEnd.Span is [0];

    private static string? List(string name, IEnumerable<JsonObject> items)
    {
        string lines = string.Join(",\n", items.Select(item => "    " + item.ToJsonString(Readable)));
        return lines.Length == 0 ? null : $"  \"{name}\": [\n{lines}\n  ]";
    }

    private static JsonObject Of(Compare compare)
    {
        JsonObject condition = With([], "key", compare.Key);
        switch (compare.Target)
        {
            case Compare.Types.CompareTarget.Version:
                condition["version"] = compare.Version;
                break;
            case Compare.Types.CompareTarget.Create:
                condition["createRevision"] = compare.CreateRevision;
                break;
            case Compare.Types.CompareTarget.Mod:
                condition["revision"] = compare.ModRevision;
                break;
            case Compare.Types.CompareTarget.Value:
                With(condition, "value", compare.Value);
                break;
            default:
                condition["lease"] = QueueKey.Hex(compare.Lease);
                break;
        }

        condition["is"] = compare.Result switch
        {
            Compare.Types.CompareResult.NotEqual => "!=",
            Compare.Types.CompareResult.Greater => ">",
            Compare.Types.CompareResult.Less => "<",
            _ => "=",
        };
        return condition;
    }

    private static JsonObject Of(RequestOp op) => op switch
    {
        { RequestPut: { } put } => Put(put),
        { RequestRange: { } range } => Range("get", range.Key, range.RangeEnd, range.Limit),
        _ => Range("delete", op.RequestDeleteRange.Key, op.RequestDeleteRange.RangeEnd, limit: 0),
    };

    private static JsonObject Put(PutRequest put)
    {
        JsonObject step = With(With(new JsonObject { ["op"] = "put" }, "key", put.Key), "value", put.Value);
        if (put.Lease != 0)
        {
            step["lease"] = QueueKey.Hex(put.Lease);
        }

        return step;
    }

    private static JsonObject Range(string op, ByteString key, ByteString rangeEnd, long limit)
    {
        JsonObject step = With(new JsonObject { ["op"] = op }, "key", IsAllKeys(rangeEnd, key) ? ByteString.Empty : key);
        if (!rangeEnd.IsEmpty)
        {
            step["prefix"] = true;
        }

        if (limit > 0)
        {
            step["limit"] = limit;
        }

        return step;
    }

    private static JsonObject With(JsonObject item, string name, ByteString bytes)
    {
        bool isText = Utf8.IsValid(bytes.Span);
        item[isText ? name : name + "64"] = isText ? bytes.ToStringUtf8() : bytes.ToBase64();
        return item;
    }
}
