namespace WebEtcd.Shared.Values;

/// <summary>Decides which releases may run in one cluster.</summary>
public static class MemberReleases
{
    /// <summary>The previous release. Raise it with each release.</summary>
    public const string Oldest = "0.27.1081633";

    public const string Step = "Stop it, and start it with this release.";

    /// <summary>The number of a build from sources without git history, which may be of any age.</summary>
    private const string Unversioned = "0.2.0";

    /// <summary>Whether a member must be refused. A text that is no version shows nothing, and passes.</summary>
    public static bool IsTooOld(string release, string ownRelease) =>
        release != ownRelease && release != Unversioned && Version.TryParse(release, out Version? version) && version < Version.Parse(Oldest);

    /// <summary>Has no full stop. "It" is the refused member.</summary>
    public static string Explain(string release, string ownRelease) =>
        $"it runs release {release}, and this release, {ownRelease}, works only with {Oldest} or later";
}
