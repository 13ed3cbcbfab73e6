using WebEtcd.Logic.Diffs;

namespace WebEtcd.Dashboard.Pages.Changes;

/// <summary>What the opened row of a change shows.</summary>
/// <param name="Difference">Null for a masked key.</param>
/// <param name="IsSame">The put is known to have repeated the value. A difference without lines does not prove that.</param>
/// <param name="IsOldValueCompacted">The value before the change is compacted, so its whole value is shown as new.</param>
internal sealed record OpenChange(ValueDiff? Difference, bool IsSame, bool IsOldValueCompacted)
{
    public static OpenChange Masked { get; } = new(null, IsSame: false, IsOldValueCompacted: false);
}
