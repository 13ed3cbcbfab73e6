using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Bodies;

internal sealed record NewTokenBody(string Name, string? User, string? Folder, string? Folder64, bool? ReadOnly, string? Expires);

internal sealed record TokenListBody(IEnumerable<TokenBody> Tokens);

/// <param name="secret">The text of a new token; null otherwise.</param>
internal readonly struct TokenBody(NamedToken token, string? secret = null)
{
    public string Id => token.Id;

    public string User => token.User;

    public string Name => token.Name;

    public Utf8Text? Folder => token.Folder.IsEmpty ? null : Utf8Text.Of(token.Folder);

    public byte[]? Folder64 => Utf8Text.Otherwise(token.Folder);

    public bool ReadOnly => token.IsReadOnly;

    public DateTimeOffset Created => token.CreatedAt;

    public DateTimeOffset? Expires => token.ExpiresAt;

    public DateTimeOffset? LastUsed => token.LastUsedAt;

    public string? LastUsedFrom => token.LastUsedFrom.Length > 0 ? token.LastUsedFrom : null;

    public string? Token => secret;
}

/// <summary>Not a record, whose text would contain both passwords.</summary>
internal sealed class NewPasswordBody
{
    public string Current { get; set; } = "";

    public string New { get; set; } = "";
}

internal sealed record ChangedPasswordBody(string User);
