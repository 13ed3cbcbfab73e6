using System.Text;
using Google.Protobuf;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Transaction;

/// <summary>An operation in the form of the Transaction page.</summary>
public sealed class TxnOp
{
    /// <summary>Maximum number of keys that the read of a prefix returns. The page shows no more.</summary>
    public const int ReadLimit = 100;

    private static readonly string[] KindWords = ["put", "get", "get-prefix", "delete", "delete-prefix"];

    public TxnOpKind Kind { get; set; }

    /// <summary>Key or prefix in the format of <see cref="KeyText"/>. An empty prefix means all keys.</summary>
    public string Key { get; set; } = "";

    /// <summary>Value of a put, as text.</summary>
    public string Value { get; set; } = "";

    /// <summary>Lease ID of a put, in hex; empty for none.</summary>
    public string Lease { get; set; } = "";

    public bool IsPrefix => Kind is TxnOpKind.GetPrefix or TxnOpKind.DeletePrefix;

    public bool IsDelete => Kind is TxnOpKind.Delete or TxnOpKind.DeletePrefix;

    /// <summary>The operation as in an address: <c>put /key value</c>.</summary>
    public string Line => Kind == TxnOpKind.Put
        ? $"put {TxnToken.Escape(Key)} {TxnToken.Escape(Value)}{(Lease.Length > 0 ? " " + TxnToken.Escape(Lease) : "")}"
        : $"{KindWords[(int)Kind]} {TxnToken.Escape(Key)}";

    /// <summary>Reads a <see cref="Line"/>; null when it is invalid.</summary>
    public static TxnOp? Parse(string line)
    {
        string[] words = line.Split(' ', 5);
        int kind = Array.IndexOf(KindWords, words[0]);
        if (kind < 0 || words.Length < 2 || words.Length > (kind == (int)TxnOpKind.Put ? 4 : 2))
        {
            return null;
        }

        return new TxnOp
        {
            Kind = (TxnOpKind)kind,
            Key = TxnToken.Unescape(words[1]),
            Value = words.Length > 2 ? TxnToken.Unescape(words[2]) : "",
            Lease = words.Length > 3 ? TxnToken.Unescape(words[3]) : "",
        };
    }

    /// <summary>Why the operation is invalid; null when it can be sent.</summary>
    public string? Problem()
    {
        if (Key.Length == 0 && !IsPrefix)
        {
            return "Enter a key.";
        }

        if (KeyText.TryParse(Key, out string? problem) is null)
        {
            return problem;
        }

        if (Kind == TxnOpKind.Put && TxnSecrets.ProblemOf(Value) is { } hidden)
        {
            return hidden;
        }

        return Kind == TxnOpKind.Put && Lease.Length > 0 && LeasesAddress.ParseId(Lease) is null ? "Enter a lease ID of up to 16 hex digits, or leave the field empty for none." : null;
    }

    /// <summary>Converts the operation to a request. It must have no <see cref="Problem"/>.</summary>
    public RequestOp ToRequest()
    {
        (ByteString key, ByteString end) = Range();
        return Kind switch
        {
            TxnOpKind.Put => new RequestOp
            {
                RequestPut = new PutRequest { Key = key, Value = UnsafeByteOperations.UnsafeWrap(Encoding.UTF8.GetBytes(Value)), Lease = LeasesAddress.ParseId(Lease) ?? 0 },
            },
            TxnOpKind.Get or TxnOpKind.GetPrefix => new RequestOp { RequestRange = new RangeRequest { Key = key, RangeEnd = end, Limit = IsPrefix ? ReadLimit : 0 } },
            _ => new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key, RangeEnd = end } },
        };
    }

    public (ByteString Key, ByteString RangeEnd) Range()
    {
        byte[] key = KeyText.Parse(Key);
        if (!IsPrefix)
        {
            return (UnsafeByteOperations.UnsafeWrap(key), ByteString.Empty);
        }

        return key.Length == 0
            ? (ByteString.CopyFrom(0), ByteString.CopyFrom(0))
            : (UnsafeByteOperations.UnsafeWrap(key), UnsafeByteOperations.UnsafeWrap(KeyRange.EndOfPrefix(key)));
    }

    public string Sentence => (Kind, Key.Length) switch
    {
        (TxnOpKind.Put, _) => $"puts {Key} ({Units.Bytes(Encoding.UTF8.GetByteCount(Value))}{(Lease.Length > 0 ? $", lease {Lease}" : "")})",
        (TxnOpKind.Get, _) => $"reads {Key}",
        (TxnOpKind.GetPrefix, 0) => $"reads the first {ReadLimit} keys",
        (TxnOpKind.GetPrefix, _) => $"reads the first {ReadLimit} keys that begin with {Key}",
        (TxnOpKind.Delete, _) => $"deletes {Key}",
        (_, 0) => "deletes ALL keys",
        _ => $"deletes every key that begins with {Key}",
    };
}

public enum TxnOpKind
{
    Put,
    Get,
    GetPrefix,
    Delete,
    DeletePrefix,
}
