using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Settings;

/// <summary>The configuration of the node that serves the page. Read once, because it does not change while the node runs.</summary>
internal sealed class SettingsView(INodeSettingsService settings)
{
    /// <summary>The settings of the node; null before the first answer.</summary>
    public NodeConfiguration? Configuration { get; private set; }

    public EtcdError? Error { get; private set; }

    public async Task ReadAsync(CallContext call)
    {
        try
        {
            Error = null;
            Configuration = await settings.ReadAsync(call);
        }
        catch (EtcdException e)
        {
            Error = e.Error;
            Configuration = Error == EtcdErrors.PermissionDenied ? null : Configuration;
        }
    }

    /// <summary>The settings that match the filter, by section.</summary>
    public IReadOnlyList<IGrouping<string, NodeSetting>> FindMatching(SettingsAddress address) =>
        [.. (Configuration?.Settings ?? []).Where(setting => Matches(setting, address)).GroupBy(setting => setting.Section)];

    public int ChangedCount => Configuration?.Settings.Count(IsChanged) ?? 0;

    /// <summary>Whether the value was set explicitly, even to the default.</summary>
    public static bool IsChanged(NodeSetting setting) => setting.Origin != SettingOrigin.Default;

    public static string Word(SettingOrigin origin) => origin switch
    {
        SettingOrigin.Flag => "flag",
        SettingOrigin.Environment => "environment",
        SettingOrigin.File => "file",
        SettingOrigin.Settings => "appsettings.json",
        _ => "default",
    };

    private static bool Matches(NodeSetting setting, SettingsAddress address) =>
        (!address.ChangedOnly || IsChanged(setting))
        && (address.Text.Length == 0 || new[] { setting.Name, setting.Value, setting.Meaning, setting.Place }.Any(text => text.Contains(address.Text.TrimStart('-'), StringComparison.OrdinalIgnoreCase)));
}
