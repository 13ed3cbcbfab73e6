using System.Text.Json;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Repeats;

/// <summary>Reads <c>metadata.managedFields</c>, in which the API server notes which client has set which fields, and when.</summary>
internal static class ManagedFields
{
    /// <summary>
    /// Returns the manager of the changed fields that wrote last, or else the manager that wrote last. That is only probable: times have
    /// whole seconds, and removing a field changes no time.
    /// </summary>
    /// <param name="root">The root of the changed fields.</param>
    public static string? ProbableManager(JsonElement content, FieldPath root, IReadOnlyList<FieldPath> changed)
    {
        if (FieldOf(FieldOf(content, "metadata"u8), "managedFields"u8) is not { ValueKind: JsonValueKind.Array } entries)
        {
            return null;
        }

        // Items of lists are listed by their keys, so the owner of a part of a list counts as the owner of each item.
        HashSet<FieldPath> targets = [.. changed.Select(static field => field.BeforeItems)];
        return entries.EnumerateArray()
            .Where(static entry => SecretFields.TextOf(entry, "manager"u8).Length > 0)
            .OrderByDescending(entry => Owns(FieldOf(entry, "fieldsV1"u8), root, targets))
            .ThenByDescending(static entry => SecretFields.TextOf(entry, "time"u8), StringComparer.Ordinal)
            .Select(static entry => SecretFields.TextOf(entry, "manager"u8))
            .FirstOrDefault();
    }

    private static bool Owns(JsonElement owned, FieldPath path, HashSet<FieldPath> targets) =>
        owned.ValueKind == JsonValueKind.Object
        && (targets.Contains(path) || owned.EnumerateObject().Any(field =>
            field.Name is ['f', ':', .. var name] && path.Find(name) is { } below && Owns(field.Value, below, targets)));

    private static JsonElement FieldOf(JsonElement fields, ReadOnlySpan<byte> name) =>
        fields.ValueKind == JsonValueKind.Object && fields.TryGetProperty(name, out JsonElement field) ? field : default;
}
