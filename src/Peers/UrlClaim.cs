namespace WebEtcd.Peers;

/// <summary>
/// The peer URLs that a member names in its hello. A process that no peer dials cannot vote or acknowledge, which keeps outdated copies of a
/// data directory out. So a claim counts only where it is newer than the receiver's own record.
/// </summary>
/// <param name="Index">The log index at which the member has these URLs; 0 if they come from its flags.</param>
internal sealed record UrlClaim(IReadOnlyList<Uri> Urls, ulong Index)
{
    /// <summary>Returns the claimed URLs that a member with this record and this applied index may dial beside the recorded ones.</summary>
    public IEnumerable<Uri> FindNewer(IReadOnlyList<Uri> recorded, ulong appliedIndex)
    {
        bool needsTls = recorded.Count > 0 && recorded.All(IsEncrypted);
        return appliedIndex < Index ? Urls.Except(recorded).Where(url => !needsTls || IsEncrypted(url)) : [];
    }

    private static bool IsEncrypted(Uri url) => url.Scheme == Uri.UriSchemeHttps;
}
