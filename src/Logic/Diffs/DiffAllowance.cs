using Google.Protobuf;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Diffs;

/// <summary>Compares the values of one REST answer, within its limits. Later keys are listed without their difference.</summary>
/// <param name="showsSecrets">By default secrets are hidden, because the output of scripts often ends up in logs.</param>
internal sealed class DiffAllowance(Ledger ledger, bool showsSecrets)
{
    private const int MaxComparedBytes = 64 * 1024 * 1024;
    private const int MaxCharacters = 2 * 1024 * 1024;

    private long _comparedBytes;
    private long _characters;

    public bool IsSpent => _comparedBytes >= MaxComparedBytes || _characters >= MaxCharacters;

    /// <summary>The memory of all returned lines.</summary>
    public long Bytes => _characters * sizeof(char);

    /// <summary>Returns the lines of the difference, each after its sign.</summary>
    /// <param name="names">The key, and for a copy its source. Each name can mark a value as secret.</param>
    /// <param name="isReplacement">The new value is made from the old one.</param>
    public async Task<string[]> CompareAsync(
        IEnumerable<byte[]> names, ByteString? before, ByteString? after, bool isReplacement, CallContext call)
    {
        _comparedBytes += (before?.Length ?? 0) + (after?.Length ?? 0);

        // Separate steps, because a comparison that needs the value thread is repeated, and hiding can be slow.
        foreach (byte[] name in showsSecrets ? [] : names)
        {
            (before, after) = await ledger.InterpretAsync(() => HiddenPair.Of(name, before, after, isReplacement), call);
        }

        string[] lines = [.. (await ledger.InterpretAsync(() => ValueDiff.Of(before, after), call)).Lines.Select(TextOf)];
        _characters += lines.Sum(static line => line.Length);
        Grant.Expect(Bytes);
        return lines;
    }

    private static string TextOf(DiffLine line) =>
        line.Kind switch { DiffKind.Removed => "-", DiffKind.Added => "+", DiffKind.Skipped => "@ ", _ => " " } + line.Text;
}
