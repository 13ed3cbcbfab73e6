using Google.Protobuf;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Diffs;

/// <summary>Compares two different values within one budget, and falls back to plainer texts.</summary>
internal static class Comparison
{
    /// <param name="layOut">Makes the best texts of the values.</param>
    /// <param name="compare">Gets those texts, or else the stored texts, or else a few rows in hex.</param>
    /// <param name="withNote">Makes the result that has only a note, if even that fails.</param>
    public static T Run<T>(
        ByteString? before, ByteString? after, Func<ComparedTexts> layOut, Func<ComparedTexts, T> compare, Func<string, T> withNote)
    {
        T ComparePlain(PlainReason reason, bool allowsText) => Interpretation.Run(
            () => compare(ComparedTexts.Plain(before, after, reason, allowsText)),
            next => allowsText ? ComparePlain(next, allowsText: false) : withNote(next.Text));
        return Interpretation.Run(() => compare(layOut()), reason => ComparePlain(reason, allowsText: true));
    }
}
