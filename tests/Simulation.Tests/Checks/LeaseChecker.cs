namespace WebEtcd.Simulation.Tests.Checks;

/// <summary>
/// Checks that no lease is revoked as expired before its time to live has passed since the last answered grant or renewal, also across leader changes.
/// </summary>
internal static class LeaseChecker
{
    /// <summary>By how many percent a member's clock may run faster than simulated time.</summary>
    public const int MaxDriftPercent = 10;

    public static string? Check(History history, IReadOnlyList<CommittedRequest> requests, int driftPercent = MaxDriftPercent)
    {
        ILookup<long, Renewal> renewals = history.Renewals.ToLookup(renewal => renewal.LeaseId);
        Dictionary<ReadOnlyMemory<byte>, Expiry> expiries = new(new PayloadComparer());
        foreach (Expiry expiry in history.Expiries)
        {
            expiries[expiry.Payload] = expiry;
        }

        Dictionary<long, ReadOnlyMemory<byte>> grants = [];
        foreach (CommittedRequest request in requests)
        {
            if (request.Request.LeaseGrant is { } grant)
            {
                grants.TryAdd(grant.ID, request.Payload);
            }

            // Only the first revocation after a grant takes effect.
            if (request.Request.LeaseRevoke is not { } revoke
                || !grants.Remove(revoke.ID, out ReadOnlyMemory<byte> endedGrant)
                || !expiries.TryGetValue(request.Payload, out Expiry expiry))
            {
                continue;
            }

            foreach (Renewal renewal in renewals[revoke.ID].Where(renewal => renewal.Grant is null || endedGrant.Span.SequenceEqual(renewal.Grant)))
            {
                long leastUs = renewal.TtlSeconds * 1_000_000 * 100 / (100 + driftPercent);
                if (expiry.JudgedUs < renewal.AtUs + leastUs)
                {
                    return $"member {expiry.Member} judged at {expiry.JudgedUs / 1e6:F3} that lease {revoke.ID} is over, which member {renewal.Member} had renewed at {renewal.AtUs / 1e6:F3} for {renewal.TtlSeconds} s";
                }
            }
        }

        return null;
    }
}
