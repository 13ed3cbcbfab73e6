using WebEtcd.Node.Backups.Chains;

namespace WebEtcd.Node.Backups.Verdicts;

internal enum Verdict
{
    Intact,

    /// <summary>The file has other content than was written, or belongs to another timeline.</summary>
    Damaged,

    /// <summary>The key, or the lack of one, does not open the file, and has opened no other file of its chain.</summary>
    OtherKey,

    /// <summary>The file was listed, but does not exist. A running cluster may have merged or pruned it.</summary>
    Gone,

    /// <summary>The backup location has failed or refused to deliver the file. Nothing is known about its content.</summary>
    NotRead,
}

/// <summary>What reading a file of a backup location has shown.</summary>
/// <param name="Address">The file that was judged. For a base, this may be its full backup.</param>
/// <param name="Problem">Whole sentences that name the file. Empty for an intact file, unless it has damage that no restore reads.</param>
internal sealed record FileVerdict(Verdict Kind, string Address, string Problem = "")
{
    /// <summary>Whether a file is not read because it belongs to another user, or is archived. A retry does not help.</summary>
    public bool IsRefused { get; init; }

    /// <summary>Whether a whole folder was not listed, so that nothing is known of its files.</summary>
    public bool IsOfFolder { get; init; }

    /// <summary>Whether a file needs another key only in that it is encrypted and no key is given, or the reverse.</summary>
    public bool IsKeyMismatch { get; init; }

    /// <summary>Whether a damaged piece does not continue the file before it. Its problem then names the last state before it.</summary>
    public bool IsWrongLink { get; init; }

    /// <summary>Whether the verdict holds for as long as the file keeps its size and date.</summary>
    public bool IsLasting => Kind is not (Verdict.Gone or Verdict.NotRead);

    /// <summary>Whether a restore is known to be unable to use the file. A file that was not read is not lost.</summary>
    public bool IsLost => Kind is not (Verdict.Intact or Verdict.NotRead);

    /// <summary>Whether the file was not read, and a later read may work without any change.</summary>
    public bool HasFailed => Kind == Verdict.NotRead && !IsRefused;

    public static FileVerdict OfUnread(string address, Exception error)
    {
        // The errors of a bucket begin with the address.
        string reason = error.Message.StartsWith($"{address}: ", StringComparison.Ordinal) ? error.Message[(address.Length + 2)..] : error.Message;
        return new(Verdict.NotRead, address, $"{address} could not be read: {reason.TrimEnd('.')}.") { IsRefused = PlaceErrors.IsRefusal(error) };
    }

    public static FileVerdict OfCutBackup(string address) => new(Verdict.Damaged, address, $"The size of {address} has changed since it was saved.");

    public static FileVerdict OfWrongLink(ChainLink link, ChainStore store) =>
        new(Verdict.Damaged, store.AddressOf(link.Piece), link.Explain(store)) { IsWrongLink = true };

    /// <summary>The verdict on a file whose chain is known to have the reader's key.</summary>
    public FileVerdict WithRightKey() => Kind == Verdict.OtherKey
        ? new(Verdict.Damaged, Address, $"{Address} is damaged: it cannot be decrypted, although the key opens other files of its chain.")
        : this;
}

/// <summary>A file of a backup location is not intact, or was not read.</summary>
/// <param name="file">The piece or base; null for another file.</param>
internal sealed class UnusableFileException(ChainFile? file, FileVerdict verdict, Exception? inner = null) : IOException(verdict.Problem, inner)
{
    public ChainFile? File => file;

    public FileVerdict Verdict => verdict;
}
