namespace WebEtcd.Shared.Protos;

public sealed partial class RangeRequest
{
    /// <summary>
    /// With <see cref="KeysOnly"/>, lets the answer lack leases, so that the records of leased keys need not be read.
    /// Only for the node's own reads: it is neither sent nor cloned.
    /// </summary>
    public bool MayOmitLeases { get; init; }

    /// <summary>
    /// Lets the answer's count be too low, so that the keys beyond the limit need not be visited. Its <c>More</c> stays exact.
    /// Only for the node's own reads: it is neither sent nor cloned.
    /// </summary>
    public bool MayOmitCount { get; set; }
}
