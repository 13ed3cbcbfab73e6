using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Navigation;

/// <summary>State of the page Access in its address. Never contains a password.</summary>
/// <param name="Name">The open user or role, or the user whose access is checked; null for none.</param>
/// <param name="IsAdding">The form for a new user, role or token is open.</param>
/// <param name="Range">The keys whose access is checked; null for none.</param>
public sealed record AccessAddress(AccessTab Tab, string? Name, bool IsAdding, RangeChoice? Range)
{
    public static readonly AccessAddress Start = new(AccessTab.Users, null, false, null);

    public static readonly AccessAddress NewToken = new(AccessTab.Tokens, null, true, null);

    public static AccessAddress Parse(string? show, string? name, string? add, string? kind, string? key, string? end) => new(
        show switch
        {
            "roles" => AccessTab.Roles,
            "check" => AccessTab.Check,
            "tokens" => AccessTab.Tokens,
            "password" => AccessTab.Password,
            _ => AccessTab.Users,
        },
        string.IsNullOrEmpty(name) ? null : name,
        add is not null,
        kind is null ? null : RangeChoice.Parse(kind, key, end));

    public string Link => PageLinks.With(
        PageLinks.Users,
        ("show", Tab == AccessTab.Users ? null : Tab.ToString().ToLowerInvariant()),
        ("name", Name is null ? null : NameText.InLink(Name)),
        ("new", IsAdding ? "1" : null),
        ("kind", Range is { } range ? RangeChoice.Word(range.Kind) : null),
        ("key", Range?.Key),
        ("end", Range?.End));

    /// <summary>Whether this is the open user or role. A link has only the start and the hash of a long name.</summary>
    public bool Names(string name) => Name is not null && (name == Name || NameText.InLink(name) == Name);

    public AccessAddress Open(string? name) => new(Tab, name, false, null);

    public AccessAddress Show(AccessTab tab) => new(tab, null, false, null);
}

public enum AccessTab
{
    Users,
    Roles,

    /// <summary>Checks what a user may do with a key.</summary>
    Check,
    Tokens,

    /// <summary>Changes the password of the signed-in user.</summary>
    Password,
}
