using System.Text;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Pages.Transaction;

/// <summary>Keeps typed secrets out of the address of a transaction, which browsers, proxies and saved views store.</summary>
internal static class TxnSecrets
{
    /// <summary>Returns a copy with dots in place of the values that are secrets.</summary>
    public static TxnDraft Hide(TxnDraft draft)
    {
        var copy = TxnDraft.Parse(draft.Text);
        foreach (TxnCompare line in copy.Compares.Where(line => line.Target == TxnTarget.Value && IsSecret(line.Key, line.Operand)))
        {
            line.Operand = HiddenValue.Dots;
        }

        foreach (TxnOp line in copy.Operations.Where(line => IsSecret(line.Key, line.Value)))
        {
            line.Value = HiddenValue.Dots;
        }

        return copy;
    }

    /// <summary>Refuses the dots of a link as a value; null for any other value.</summary>
    public static string? ProblemOf(string value) => value == HiddenValue.Dots ? "Links contain no secrets. Enter this value again." : null;

    private static bool IsSecret(string key, string value) => Secrets.Hide(KeyText.Parse(key), Encoding.UTF8.GetBytes(value)) is not null;
}
