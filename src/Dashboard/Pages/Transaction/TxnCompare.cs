using System.Globalization;
using System.Text;
using Google.Protobuf;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Dashboard.Pages.Transaction;

/// <summary>A condition in the form of the Transaction page.</summary>
public sealed class TxnCompare
{
    private static readonly string[] RelationSigns = ["=", "!=", ">", "<"];

    public TxnTarget Target { get; set; } = TxnTarget.Version;

    public TxnRelation Relation { get; set; }

    /// <summary>The compared key, in the format of <see cref="KeyText"/>.</summary>
    public string Key { get; set; } = "";

    /// <summary>A number, a lease ID in hex, or the text of a value, depending on <see cref="Target"/>.</summary>
    public string Operand { get; set; } = "0";

    public static string Sign(TxnRelation relation) => RelationSigns[(int)relation];

    public static string Name(TxnTarget target) => target switch
    {
        TxnTarget.Version => "version",
        TxnTarget.Create => "create revision",
        TxnTarget.Mod => "mod revision",
        TxnTarget.Value => "value",
        _ => "lease",
    };

    /// <summary>The condition as in an address: <c>mod = /key 5</c>.</summary>
    public string Line => $"{Target.ToString().ToLowerInvariant()} {Sign(Relation)} {TxnToken.Escape(Key)} {TxnToken.Escape(Operand)}";

    /// <summary>Reads a <see cref="Line"/>; null when it is invalid.</summary>
    public static TxnCompare? Parse(string line)
    {
        string[] words = line.Split(' ', 5);
        return words is [var target, var sign, var key, var operand]
            && Enum.TryParse(target, ignoreCase: true, out TxnTarget parsedTarget) && Enum.IsDefined(parsedTarget) && Array.IndexOf(RelationSigns, sign) is >= 0 and var relation
            ? new TxnCompare { Target = parsedTarget, Relation = (TxnRelation)relation, Key = TxnToken.Unescape(key), Operand = TxnToken.Unescape(operand) }
            : null;
    }

    /// <summary>Why the condition is invalid; null when it can be sent.</summary>
    public string? Problem()
    {
        if (Key.Length == 0)
        {
            return "Enter the key to compare.";
        }

        if (KeyText.TryParse(Key, out string? problem) is null)
        {
            return problem;
        }

        return Target switch
        {
            TxnTarget.Value => TxnSecrets.ProblemOf(Operand),
            TxnTarget.Lease => LeasesAddress.ParseId(Operand) is null ? "Enter a lease ID of up to 16 hex digits, or 0 for none." : null,
            _ => ParseNumber(Operand) is null ? $"The {Name(Target)} is a whole number. 0 means that the key does not exist." : null,
        };
    }

    /// <summary>Converts the condition to a request. It must have no <see cref="Problem"/>.</summary>
    public Compare ToRequest()
    {
        var compare = new Compare
        {
            Key = UnsafeByteOperations.UnsafeWrap(KeyText.Parse(Key)),
            Result = Relation switch
            {
                TxnRelation.NotEqual => Compare.Types.CompareResult.NotEqual,
                TxnRelation.Greater => Compare.Types.CompareResult.Greater,
                TxnRelation.Less => Compare.Types.CompareResult.Less,
                _ => Compare.Types.CompareResult.Equal,
            },
        };
        switch (Target)
        {
            case TxnTarget.Version:
                compare.Target = Compare.Types.CompareTarget.Version;
                compare.Version = ParseNumber(Operand) ?? 0;
                break;
            case TxnTarget.Create:
                compare.Target = Compare.Types.CompareTarget.Create;
                compare.CreateRevision = ParseNumber(Operand) ?? 0;
                break;
            case TxnTarget.Mod:
                compare.Target = Compare.Types.CompareTarget.Mod;
                compare.ModRevision = ParseNumber(Operand) ?? 0;
                break;
            case TxnTarget.Value:
                compare.Target = Compare.Types.CompareTarget.Value;
                compare.Value = UnsafeByteOperations.UnsafeWrap(Encoding.UTF8.GetBytes(Operand));
                break;
            default:
                compare.Target = Compare.Types.CompareTarget.Lease;
                compare.Lease = LeasesAddress.ParseId(Operand) ?? 0;
                break;
        }

        return compare;
    }

    private static long? ParseNumber(string text) => long.TryParse(text.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) ? number : null;
}

/// <summary>The compared property of a key.</summary>
public enum TxnTarget
{
    Version,
    Create,
    Mod,
    Value,
    Lease,
}

public enum TxnRelation
{
    Equal,
    NotEqual,
    Greater,
    Less,
}
