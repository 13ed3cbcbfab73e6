using WebEtcd.Shared.Observation;

namespace WebEtcd.Storage.Revisions;

/// <summary>The addresses of the revision store only grow, and end at <see cref="StorageView.MaxWrittenBytes"/>. FasterKV uses the next bit as a flag.</summary>
internal static class AddressLimits
{
    /// <summary>Compactions pause from here on, so that the rest is left for deletions.</summary>
    internal const long OfCompactions = 127L << 40;

    /// <summary>A later record would be written, but could not be read.</summary>
    internal static long OfRecords(RevisionLayout layout) => StorageView.MaxWrittenBytes - layout.PageBytes;
}
