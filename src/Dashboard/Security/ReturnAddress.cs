using System.Buffers;
using WebEtcd.Dashboard.Navigation;

namespace WebEtcd.Dashboard.Security;

/// <summary>
/// The page to open after the login. A link can contain any address, so only plain addresses of pages of this dashboard are accepted, and none that a browser could
/// resolve to another site.
/// </summary>
internal static class ReturnAddress
{
    public const int MostCharacters = 4096;

    public const string NewLoginField = "new";

    /// <summary>For pages that move to another member, whose address is not escaped a second time.</summary>
    public const int MostCharactersOfMove = 7500;

    // Without the dot, so that ".." cannot leave the dashboard, and without the percent sign, because browsers read %2e as a dot.
    private static readonly SearchValues<char> PathCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_/");

    /// <summary>Addresses that are not opened after a login.</summary>
    private static readonly string[] ExcludedPaths = ["/" + PageLinks.Root, "/" + PageLinks.Login, "/" + PageLinks.Logout, "/" + PageLinks.Move, "/" + PageLinks.Backup];

    /// <summary>Returns the address when it is valid, else null. Also null for the plain overview, which is the default after a login.</summary>
    /// <param name="address">The address without the path base of a proxy.</param>
    /// <param name="mostCharacters">Longer addresses are refused.</param>
    public static string? Of(string? address, int mostCharacters = MostCharacters)
    {
        if (string.IsNullOrEmpty(address) || address.Length > mostCharacters)
        {
            return null;
        }

        int end = address.IndexOf('?', StringComparison.Ordinal);
        string path = end < 0 ? address : address[..end];
        bool isPage = path.StartsWith(PageLinks.RootPath + "/", StringComparison.Ordinal)
            && !path.AsSpan().ContainsAnyExcept(PathCharacters)
            && !path.Contains("//", StringComparison.Ordinal);
        bool hasPlainQuery = !address.AsSpan(path.Length).ContainsAnyExceptInRange('!', '~') && address.IndexOfAny(['\\', '#'], path.Length) < 0;
        bool isOverview = path == PageLinks.RootPath && end >= 0;
        return hasPlainQuery && (isOverview || (isPage && !ExcludedPaths.Contains(path.TrimEnd('/'), StringComparer.OrdinalIgnoreCase))) ? address : null;
    }

    /// <summary>The address of the login, which opens the given address afterwards.</summary>
    public static string Login(string? address) => PageLinks.With(PageLinks.Login, ("to", Of(address)));

    /// <summary>Like <see cref="Login"/>, but the form is shown to a browser that is signed in too.</summary>
    public static string NewLogin(string? address) => PageLinks.With(PageLinks.Login, ("to", Of(address)), (NewLoginField, "1"));
}
