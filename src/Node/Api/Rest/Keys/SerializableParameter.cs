using System.Globalization;
using WebEtcd.Node.Api.Rest.Http;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>The parameter that makes a read of a key, or a list without folders, a serializable range.</summary>
internal static class SerializableParameter
{
    public const string Name = "serializable";

    /// <exception cref="ProblemException">Another parameter needs more than a range, and so a quorum.</exception>
    public static bool IsSet(QueryParameters query)
    {
        if (!query.GetFlag(Name))
        {
            return false;
        }

        string? conflict = query.Has("wait") ? "'wait'"
            : query.Has("delimiter") ? "'delimiter'"
            : query.GetText("revision") is { } revision && !IsRevision(revision) ? "a 'revision' other than a number from 1"
            : null;
        return conflict is null ? true : throw QueryParameters.Invalid(Name, $"cannot be combined with {conflict}, which needs a quorum");
    }

    private static bool IsRevision(string text) =>
        long.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out long revision) && revision > 0;
}
