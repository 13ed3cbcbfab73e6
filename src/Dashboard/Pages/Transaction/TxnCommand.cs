using System.Globalization;
using System.Text;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Pages.Transaction;

/// <summary>A transaction as input of <c>etcdctl txn</c>: conditions, Then and Else, separated by empty lines.</summary>
internal static class TxnCommand
{
    /// <summary>Writes the command; null if etcdctl does not support the transaction.</summary>
    public static string? Write(TxnDraft draft, ClientCommands commands)
    {
        // etcdctl panics when a condition compares a lease.
        if (draft.Compares.Any(compare => compare.Target == TxnTarget.Lease))
        {
            return null;
        }

        StringBuilder text = new();
        foreach (TxnCompare compare in draft.Compares)
        {
            string operand = compare.Target == TxnTarget.Value ? Quote(Encoding.UTF8.GetBytes(compare.Operand)) : $"\"{compare.Operand.Trim()}\"";
            text.Append(CultureInfo.InvariantCulture, $"{compare.Target.ToString().ToLowerInvariant()}({Quote(KeyText.Parse(compare.Key))}) {TxnCompare.Sign(compare.Relation)} {operand}\n");
        }

        AppendOperations(text.Append('\n'), draft.Then);
        AppendOperations(text.Append('\n'), draft.Else);
        return commands.EtcdctlWithInput("txn", text.ToString());
    }

    private static void AppendOperations(StringBuilder text, List<TxnOp> operations)
    {
        foreach (TxnOp op in operations)
        {
            string key = Quote(KeyText.Parse(op.Key));
            string line = op.Kind switch
            {
                TxnOpKind.Put => $"put {(op.Lease.Length > 0 ? $"--lease={LeasesAddress.FormatId(LeasesAddress.ParseId(op.Lease) ?? 0)} " : "")}{OptionsEnd(op.Key, op.Value)}{key} {Quote(Encoding.UTF8.GetBytes(op.Value))}",
                TxnOpKind.Get => $"get {OptionsEnd(op.Key)}{key}",
                TxnOpKind.GetPrefix => $"get --prefix --limit={TxnOp.ReadLimit} {OptionsEnd(op.Key)}{key}",
                TxnOpKind.Delete => $"del {OptionsEnd(op.Key)}{key}",
                _ => $"del --prefix {OptionsEnd(op.Key)}{key}",
            };
            text.Append(line).Append('\n');
        }
    }

    // Returns two dashes, which end the options, if an argument starts with a dash. Otherwise etcdctl would read that argument as an option.
    private static string OptionsEnd(params ReadOnlySpan<string> arguments)
    {
        foreach (string argument in arguments)
        {
            if (argument.StartsWith('-'))
            {
                return "-- ";
            }
        }

        return "";
    }

    /// <summary>A Go string literal: printable ASCII as it is, other bytes escaped.</summary>
    private static string Quote(byte[] bytes)
    {
        var text = new StringBuilder("\"");
        foreach (byte value in bytes)
        {
            _ = value switch
            {
                (byte)'"' or (byte)'\\' => text.Append('\\').Append((char)value),
                (byte)'\n' => text.Append("\\n"),
                (byte)'\r' => text.Append("\\r"),
                (byte)'\t' => text.Append("\\t"),
                >= 0x20 and < 0x7f => text.Append((char)value),
                _ => text.Append("\\x").Append(value.ToString("x2", CultureInfo.InvariantCulture)),
            };
        }

        return text.Append('"').ToString();
    }
}
