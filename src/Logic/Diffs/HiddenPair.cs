using System.Text.RegularExpressions;
using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Diffs;

/// <summary>Returns two values of a key without their secrets.</summary>
internal delegate (ByteString? Before, ByteString? After) PairMask(byte[] key, ByteString? before, ByteString? after);

/// <summary>Hides the secrets of an old and a new value together. A change can remove the name that marks a secret, and leave the secret.</summary>
internal static partial class HiddenPair
{
    /// <summary>A string without its characters, and its entry in a set.</summary>
    private const int BytesPerWord = 56;

    /// <summary>Returns both values without their secrets. If one would show what the other hides, both are hidden as a whole.</summary>
    /// <param name="isReplacement">The new value is made from the old one, so it may contain a secret in an altered form.</param>
    /// <param name="hide">Returns a value without its secrets; by default <see cref="Secrets.Hide"/>.</param>
    public static (ByteString? Before, ByteString? After) Of(
        byte[] key, ByteString? before, ByteString? after, bool isReplacement, Func<ByteString, ByteString>? hide = null)
    {
        hide ??= value => Secrets.Hide(key, value.Span) is { } hidden ? UnsafeByteOperations.UnsafeWrap(hidden) : value;
        ByteString? shownBefore = before is null ? null : hide(before);
        ByteString? shownAfter = after is null ? null : hide(after);
        if (before is not { IsEmpty: false } || after is not { IsEmpty: false }
            || !KeyText.IsText(before.Span) || !KeyText.IsText(after.Span))
        {
            return (shownBefore, shownAfter);
        }

        bool isExposed = (isReplacement && !shownBefore!.Equals(before) && HiddenValue.AreFewer(shownBefore.Span, shownAfter!.Span))
            || Exposes(before, shownBefore!, shownAfter!)
            || Exposes(after, shownAfter!, shownBefore!);
        return isExposed ? (Whole(key, before), Whole(key, after)) : (shownBefore, shownAfter);
    }

    private static ByteString Whole(byte[] key, ByteString value) => ByteString.CopyFromUtf8(HiddenValue.For(key, value.Span));

    /// <summary>Whether the other side shows a word that a value has only in its hidden parts.</summary>
    private static bool Exposes(ByteString value, ByteString shown, ByteString other)
    {
        if (shown.Equals(value) || shown.Equals(other))
        {
            return false;
        }

        // A pair that could not be checked is hidden.
        return Interpretation.Run(() => HasWordOnlyIn(value, other, shown), static _ => true);
    }

    /// <summary>Whether two texts share a word that a third one lacks.</summary>
    private static bool HasWordOnlyIn(ByteString value, ByteString other, ByteString shown)
    {
        HashSet<string>.AlternateLookup<ReadOnlySpan<char>> words = new HashSet<string>().GetAlternateLookup<ReadOnlySpan<char>>();
        ForEachWord(other, word => ValueBudget.Build(words.Add(word) ? BytesPerWord + (sizeof(char) * word.Length) : 0));
        ForEachWord(shown, word => words.Remove(word));
        bool isShared = false;
        ForEachWord(value, word => isShared |= words.Contains(word));
        return isShared;
    }

    private static void ForEachWord(ByteString value, Action<ReadOnlySpan<char>> use)
    {
        ValueBudget.Step(value.Length);
        string text = value.ToStringUtf8();
        foreach (ValueMatch word in Word().EnumerateMatches(text))
        {
            use(text.AsSpan(word.Index, word.Length));
        }
    }

    // Shorter words, such as small numbers, are equal by chance too often.
    [GeneratedRegex("""[^\s"'`=:,;<>/@()\[\]{}\\]{4,}""")]
    private static partial Regex Word();
}
