using System.Text.Json.Serialization;

namespace WebEtcd.Shared.Observation;

/// <summary>How a member's flags restrict its dashboard.</summary>
public sealed record DashboardView
{
    [FieldNumber(1)]
    public bool IsServed { get; init; }

    [FieldNumber(2)]
    public bool IsReadOnly { get; init; }

    /// <summary>Separated by commas, which no prefix contains. They are names of keys, so no API returns them.</summary>
    [FieldNumber(3)]
    [JsonIgnore]
    public string MaskedPrefixes { get; init; } = "";
}
